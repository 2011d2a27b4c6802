using System.Data;
using System.Net.Sockets;
using Holdfast.Engine.Cluster;
using Npgsql;
using NpgsqlTypes;

namespace Holdfast.State.Registry;

/// <summary>A registry in PostgreSQL, in a schema of its own. Rows that a decision depends on are locked, always in the order of their keys.</summary>
internal sealed class SharedDatabase : IRegistryDatabase
{
    private const string Schema = "holdfast";

    /// <summary>So often transactions that collide are tried: each time at least one of them succeeds.</summary>
    private const int Tries = 20;

    /// <summary>So often the schema is compared. A coordinator that was not upgraded must not go on for long by rules that the others no longer follow.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromMinutes(1);

    private readonly NpgsqlDataSource _direct, _pooled;
    private readonly string _name;
    private readonly TimeProvider _time;

    // When the schema was last compared; 0 for not yet.
    private long _ready;

    // A pooler between this program and the server may give each transaction another connection, where settings and prepared statements of earlier ones are missing.
    private volatile bool _isPooled;

    /// <summary>Prepares the connections; none is opened yet.</summary>
    public SharedDatabase(NpgsqlConnectionStringBuilder settings, TimeProvider time)
    {
        _time = time;
        _name = $"PostgreSQL at {settings.Host}";
        _direct = Build(new NpgsqlConnectionStringBuilder(settings.ConnectionString) { SearchPath = Schema, MaxAutoPrepare = 100, AutoPrepareMinUsages = 2 });
        _pooled = Build(new NpgsqlConnectionStringBuilder(settings.ConnectionString) { NoResetOnClose = true });
    }

    private NpgsqlDataSource Source => _isPooled ? _pooled : _direct;

    public bool IsShared => true;

    public Task<T> WriteAsync<T>(Func<IRegistrySession, Task<T>> work, CancellationToken cancellation) => TryAsync(
        async connection =>
        {
            await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, cancellation);
            var session = await BeginAsync(connection, cancellation);
            var result = await work(session);
            // Otherwise the server's own setting holds, which may wait for replicas.
            if (!session.IsDurable) await session.ExecuteAsync("SET LOCAL synchronous_commit = off");
            await transaction.CommitAsync(cancellation);
            return result;
        },
        cancellation);

    public Task<T> ReadAsync<T>(Func<IRegistrySession, Task<T>> work, CancellationToken cancellation) => TryAsync(
        async connection =>
        {
            await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellation);
            return await work(await BeginAsync(connection, cancellation));
        },
        cancellation);

    public async ValueTask DisposeAsync()
    {
        await _direct.DisposeAsync();
        await _pooled.DisposeAsync();
    }

    private static NpgsqlDataSource Build(NpgsqlConnectionStringBuilder settings)
    {
        var builder = new NpgsqlSlimDataSourceBuilder(settings.ConnectionString);
        builder.EnableTransportSecurity();
        return builder.Build();
    }

    private async Task<Session> BeginAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        var session = new Session(connection, cancellation);
        if (_isPooled) await session.ExecuteAsync($"SET LOCAL search_path = {Schema}");
        return session;
    }

    private async Task<T> TryAsync<T>(Func<NpgsqlConnection, Task<T>> work, CancellationToken cancellation)
    {
        for (var tries = 1; ; tries++)
        {
            var isDirect = !_isPooled;
            try
            {
                await using var connection = await Source.OpenConnectionAsync(cancellation);
                if (Volatile.Read(ref _ready) is var ready && (ready == 0 || _time.GetElapsedTime(ready) >= LookEvery)) await PrepareAsync(connection, cancellation);
                // Another call has found the pooler meanwhile, where a prepared name may be that of another statement.
                if (isDirect && _isPooled) continue;
                return await work(connection);
            }
            catch (Exception e) when (isDirect && IsOfPooler(e))
            {
                _isPooled = true;
            }
            catch (Exception e) when (tries < Tries && IsCollision(e))
            {
                // The other transaction went first.
            }
            catch (CollisionException)
            {
                throw new RegistryException("The registry is too busy", RegistryRefusal.Unavailable);
            }
            catch (Exception e) when (e is NpgsqlException or SocketException or IOException or TimeoutException)
            {
                // The next connection may lead to another server, which took over.
                Volatile.Write(ref _ready, 0);
                Source.Clear();
                throw new RegistryException($"The registry cannot be used: {_name}: {(e is PostgresException answer ? answer.MessageText : e.InnerException?.Message ?? e.Message)}", RegistryRefusal.Unavailable);
            }
        }
    }

    // Serialization failure, deadlock, and a row, table or schema that another transaction has just made.
    private static bool IsCollision(Exception e) => e is CollisionException or PostgresException { SqlState: "40001" or "40P01" or "23505" or "42P06" or "42P07" };

    // A setting or message that it does not know, and prepared statements that are missing or there already.
    private static bool IsOfPooler(Exception e) => e is PoolerException or PostgresException { SqlState: "08P01" or "26000" or "42P05" };

    /// <summary>Makes the tables, or brings them to the latest schema.</summary>
    private async Task PrepareAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, cancellation);
        var session = await BeginAsync(connection, cancellation);
        // A pooler may ignore settings.
        if ((await session.QueryAsync("SELECT current_setting('search_path')", row => row.Text(0)))[0] != Schema) throw new PoolerException();
        // The tables may belong to an administrator, and this role may not be allowed to create any.
        if (await session.QueryAsync("SELECT 1 FROM pg_tables WHERE schemaname = $1 AND tablename = 'schema_version'", row => true, Schema) is [])
        {
            if (await session.QueryAsync("SELECT 1 FROM pg_namespace WHERE nspname = $1", row => true, Schema) is []) await session.ExecuteAsync($"CREATE SCHEMA IF NOT EXISTS {Schema}");
            await session.ExecuteAsync($"CREATE TABLE IF NOT EXISTS {Schema}.schema_version (id bigint PRIMARY KEY, version bigint NOT NULL)");
            await session.ExecuteAsync("INSERT INTO schema_version (id, version) VALUES (1, 0) ON CONFLICT DO NOTHING");
        }
        var version = (await session.QueryAsync("SELECT version FROM schema_version FOR UPDATE", row => row.Int64(0)))[0];
        var latest = RegistrySchema.Migrations[^1].Version;
        if (version > latest)
            throw new RegistryException($"The registry in {_name} has schema version {version}, but this release supports versions up to {latest}. Upgrade Holdfast on this coordinator", RegistryRefusal.Unavailable);
        foreach (var migration in RegistrySchema.Migrations.Where(migration => migration.Version > version))
        {
            foreach (var statement in RegistrySchema.ForPostgres(migration)) await session.ExecuteAsync(statement);
        }
        if (version < latest) await session.ExecuteAsync("UPDATE schema_version SET version = $1", latest);
        await session.ExecuteAsync("UPDATE registry SET instance = $1 WHERE instance = ''", RegistryTransaction.NewInstance());
        await transaction.CommitAsync(cancellation);
        Volatile.Write(ref _ready, Math.Max(1, _time.GetTimestamp()));
    }

    private sealed class PoolerException : Exception;

    private sealed class Session(NpgsqlConnection connection, CancellationToken cancellation) : IRegistrySession
    {
        public bool IsDurable { get; private set; }

        public void KeepDurably() => IsDurable = true;

        public async Task<int> ExecuteAsync(string sql, params RegistryValue[] values)
        {
            await using var command = new NpgsqlCommand(sql, connection);
            foreach (var value in values) command.Parameters.Add(Parameter(value));
            return await command.ExecuteNonQueryAsync(cancellation);
        }

        public async Task ExecuteAllAsync(string sql, IReadOnlyCollection<RegistryValue[]> rows)
        {
            if (rows.Count == 0) return;
            await using var batch = new NpgsqlBatch(connection);
            foreach (var row in rows)
            {
                var command = new NpgsqlBatchCommand(sql);
                foreach (var value in row) command.Parameters.Add(Parameter(value));
                batch.BatchCommands.Add(command);
            }
            await batch.ExecuteNonQueryAsync(cancellation);
        }

        public async Task<List<T>> QueryAsync<T>(string sql, Func<ISqlRow, T> read, params RegistryValue[] values)
        {
            await using var command = new NpgsqlCommand(sql, connection);
            foreach (var value in values) command.Parameters.Add(Parameter(value));
            await using var reader = await command.ExecuteReaderAsync(cancellation);
            var (row, rows) = (new Row(reader), new List<T>());
            while (await reader.ReadAsync(cancellation)) rows.Add(read(row));
            return rows;
        }

        private static NpgsqlParameter Parameter(RegistryValue value) => value switch
        {
            { IsNull: true } => new NpgsqlParameter { Value = DBNull.Value, NpgsqlDbType = value.Kind == SqlKind.Text ? NpgsqlDbType.Text : NpgsqlDbType.Bigint },
            { Kind: SqlKind.Integer } => new NpgsqlParameter<long> { TypedValue = value.Integer },
            { Kind: SqlKind.Real } => new NpgsqlParameter<double> { TypedValue = value.Real },
            { Kind: SqlKind.Text } => new NpgsqlParameter<string> { TypedValue = value.Text },
            _ => new NpgsqlParameter<ReadOnlyMemory<byte>> { TypedValue = value.Blob },
        };
    }

    private sealed class Row(NpgsqlDataReader reader) : ISqlRow
    {
        public bool IsNull(int column) => reader.IsDBNull(column);

        public long Int64(int column) => reader.GetInt64(column);

        public double Real(int column) => reader.GetDouble(column);

        public string Text(int column) => reader.GetString(column);

        public byte[] Blob(int column) => reader.GetFieldValue<byte[]>(column);
    }
}
