using System.Globalization;

namespace Holdfast.State;

/// <summary>One numbered step from a schema to the next.</summary>
/// <param name="Version">The version it leads to.</param>
/// <param name="Name">What it does, in a word.</param>
/// <param name="Script">How. Hardly any process needs it: most databases have the newest schema.</param>
internal sealed record Migration(int Version, string Name, Lazy<string> Script)
{
    /// <summary>A migration whose script is at hand.</summary>
    public Migration(int version, string name, string sql)
        : this(version, name, new Lazy<string>(sql))
    {
    }

    /// <summary>The statements of <see cref="Script"/>.</summary>
    public string Sql => Script.Value;

    /// <summary>What follows the script and cannot be said in SQL; null for nothing.</summary>
    public Action<Sqlite.Connection>? Convert { get; init; }

    /// <summary>All migrations, in order.</summary>
    public static IReadOnlyList<Migration> All { get; } =
    [
        .. Load("Holdfast.State.Sql.migrations.").Select(one => one.Version switch
        {
            18 => one with { Convert = Reconstruction.Run },
            20 => one with { Convert = RecordIndexes.Rebuild },
            _ => one,
        }),
    ];

    /// <summary>The schema a new database is made from.</summary>
    public static string Schema { get; } = Text("Holdfast.State.Sql.schema.sql");

    /// <summary>Loads the migrations whose files are in one folder, in order.</summary>
    /// <param name="prefix">What the names of its resources begin with.</param>
    public static IReadOnlyList<Migration> Load(string prefix) =>
    [
        .. typeof(Migration).Assembly.GetManifestResourceNames()
            .Where(resource => resource.StartsWith(prefix, StringComparison.Ordinal))
            .Select(resource => (Resource: resource, Name: resource[prefix.Length..^".sql".Length]))
            .Select(file => new Migration(int.Parse(file.Name.AsSpan(0, 4), NumberStyles.None, CultureInfo.InvariantCulture), file.Name[5..], new Lazy<string>(() => Text(file.Resource))))
            .OrderBy(migration => migration.Version),
    ];

    private static string Text(string resource)
    {
        using var stream = typeof(Migration).Assembly.GetManifestResourceStream(resource) ?? throw new InvalidOperationException($"{resource} was not built into the program");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
