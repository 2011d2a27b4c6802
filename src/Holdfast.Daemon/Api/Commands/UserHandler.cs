using Holdfast.Contracts;
using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;

namespace Holdfast.Daemon.Api.Commands;

/// <summary><c>user add|import|list|setup|remove|password|role|set</c>: who may use the API and the dashboard.</summary>
internal static class UserHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var (book, limited) = (call.Services.Accounts, new LimitedAccounts(call.Services));
        switch (call.Request.Args)
        {
            case ["list"]:
                foreach (var user in await limited.ListAsync(cancellation)) await call.RowAsync(user, RowJson.Default.UserRow, cancellation);
                return ExitCode.Done;
            case ["setup"]:
                await call.RowAsync(await SetupAsync(call, cancellation), RowJson.Default.SetupRow, cancellation);
                return ExitCode.Done;
            case ["import"] or ["import", _]:
                return await ImportAsync(call, limited, cancellation);
            case ["set", var name, ..]:
                var changed = await book.ChangeAsync(name, call.Option("role"), null, Limits(call, limited), cancellation);
                await call.RowAsync(changed, RowJson.Default.UserRow, cancellation);
                break;
            case ["add", var name, ..]:
                await call.RowAsync(await book.AddAsync(name, call.Needed("role"), call.Needed("password"), Limits(call, limited), cancellation), RowJson.Default.UserRow, cancellation);
                break;
            case ["password", var name]:
                await call.RowAsync(await book.ChangeAsync(name, null, call.Needed("password"), default, cancellation), RowJson.Default.UserRow, cancellation);
                break;
            case ["role", var name]:
                await call.RowAsync(await book.ChangeAsync(name, call.Needed("role"), null, default, cancellation), RowJson.Default.UserRow, cancellation);
                break;
            case ["remove", var name]:
                await book.RemoveAsync(name, cancellation);
                await call.Sink.OutputAsync($"Removed account {name}", cancellation);
                break;
            default: throw new UsageException("user: use 'user list', 'user setup', 'user import', or 'user add|password|role|set|remove NAME'");
        }
        await call.NoteAsync($"user {call.Request.Args[0]}", call.Request.Args[1]);
        return ExitCode.Done;
    }

    private static AccountLimits Limits(CommandCall call, LimitedAccounts limited) => new(
        limited.Find([.. call.Request.Args.Skip(2)], call.Option("as"), call.Option("directory")),
        Quota(call),
        call.Option("email"));

    private static long? Quota(CommandCall call)
    {
        var shape = new SizeShape();
        return call.Option("quota") is not { } text ? null : shape.Parse(text, new ParseContext("/")) as long?
            ?? throw new UsageException($"user: --quota: {shape.Advise(text) ?? $"expected {shape.Expected}"}");
    }

    private static async Task<ExitCode> ImportAsync(
        CommandCall call, LimitedAccounts limited, CancellationToken cancellation)
    {
        var directory = call.Request.Args.ElementAtOrDefault(1);
        var import = new UserImport { Directory = directory, Quota = Quota(call), DryRun = call.Has("dry-run") };
        var rows = await limited.ImportAsync(import, call.Option("directory"), cancellation);
        foreach (var row in rows) await call.RowAsync(row, RowJson.Default.ImportedUserRow, cancellation);
        if (rows.Count == 0) await call.Sink.OutputAsync("No home directory is without an account", cancellation);
        if (!import.DryRun) await call.NoteAsync("user import", directory ?? "");
        return rows.Any(row => row is { Name.Length: > 0, Problem: not null }) ? ExitCode.Failed : ExitCode.Done;
    }

    private static async Task<SetupRow> SetupAsync(CommandCall call, CancellationToken cancellation)
    {
        if ((await call.Services.State.Access.UsersAsync(cancellation)).Count > 0) throw new JobException("an account already exists; create another one with 'holdfast user add'");
        if (call.Services.Gate.Daemon?.Api is not { Urls: [var url, ..] }) throw new JobException("no daemon serves the dashboard; start it, or create the account with 'holdfast user add NAME --role admin'");
        var code = new SetupCode(call.Services.Config.StateDirectory).Read();
        return new SetupRow { Url = new SetupLink(url, new Redacted(code)).Reveal(), Code = code };
    }
}
