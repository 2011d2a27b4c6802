using Holdfast.Adapters.Files;
using Holdfast.Adapters.Notifications;
using Holdfast.Adapters.Programs;
using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Abstractions;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>What a hook is told.</summary>
/// <param name="On"><c>before</c>, <c>after</c>, or the name of an event.</param>
/// <param name="Facts">The same as variables of its environment.</param>
/// <param name="Json">All of it: what a program reads on its standard input, and a request carries.</param>
internal sealed record HookCall(string On, IReadOnlyDictionary<string, string> Facts, string Json);

/// <summary>How a hook ended.</summary>
/// <param name="Succeeded">Whether as it should.</param>
/// <param name="ExitCode">Exit code of a program; null for a request, and when there is none.</param>
/// <param name="Result">In a few words.</param>
/// <param name="Output">What a program said, as far as it is kept.</param>
internal sealed record HookResult(bool Succeeded, int? ExitCode, string Result, string Output);

/// <summary>
/// Calls hooks. A program must be one that only root, or the user Holdfast runs as, could have put there; as root it is called as another
/// user, by default one who may do nothing.
/// </summary>
internal sealed class HookCaller(IPathResolver paths, IAccounts accounts, SecretReader secrets, HookIdentity self, TimeProvider time)
{
    /// <summary>Calls one, and never throws for what it does.</summary>
    public async Task<HookResult> CallAsync(HookConfig hook, HookCall call, CancellationToken cancellation)
    {
        try { return hook.Url is null ? await ProgramAsync(hook, call, cancellation) : await WebAsync(hook, call, cancellation); }
        catch (SecretException e) { return Failed(e.Message); }
        catch (NotifyException e) { return Failed(e.Message); }
        catch (IOException e) { return Failed(e.Message); }
    }

    private async Task<HookResult> ProgramAsync(HookConfig hook, HookCall call, CancellationToken cancellation)
    {
        var resolved = paths.Resolve(hook.Command[0]);
        if (resolved.End is not { Kind: PathStepKind.File })
        {
            var advice = hook.Command is [var only] && only.Contains(' ', StringComparison.Ordinal) ? "; write a program and its arguments as a list" : "";
            return Failed($"{hook.Command[0]}: {resolved.Trouble ?? "program not found"}{advice}");
        }
        if (ProgramTrust.Problem(resolved, hook.IsPrivileged ? 0 : self.User) is { } problem) return Failed($"not run: {problem}");
        if (hook.IsPrivileged && !self.IsRoot && !HostAbilities.MayBecomeRoot)
            return Failed("not run: it is privileged, which needs root; for the service, run 'holdfast service install' again");
        (int, int)? identity = null;
        if (self.IsRoot || hook.IsPrivileged)
        {
            if (accounts.UserId(hook.User) is not { } user || accounts.GroupOfUser(hook.User) is not { } group) return Failed($"unknown user {hook.User}");
            identity = (user, group);
        }
        var facts = new Dictionary<string, string>(call.Facts, StringComparer.Ordinal) { ["HOLDFAST_HOOK"] = hook.Name, ["HOLDFAST_ON"] = call.On };
        var result = await ProgramRunner.RunAsync(
            new ProgramCall { Path = hook.Command[0], Arguments = [.. hook.Command.Skip(1)], Input = call.Json, Environment = facts, Identity = identity, IsPrivileged = hook.IsPrivileged, Timeout = hook.Timeout }, time, cancellation);
        return new HookResult(result.Succeeded, result.ExitCode, result.Summary, $"{result.Output}{result.Errors}".Trim());
    }

    private async Task<HookResult> WebAsync(HookConfig hook, HookCall call, CancellationToken cancellation)
    {
        var text = await secrets.ReadAsync(hook.Url!, cancellation);
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("https" or "http")) return Failed("url is not an http or https URL");
        var secret = hook.Secret is null ? null : await secrets.ReadAsync(hook.Secret, cancellation);
        using var limit = new CancellationTokenSource(hook.Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var headers = new Dictionary<string, string> { ["X-Holdfast-Hook"] = hook.Name, ["X-Holdfast-On"] = call.On };
        using var web = new WebCaller(time);
        try { await web.PostAsync(new WebCall(url, call.Json, "application/json", headers, secret), both.Token); }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested) { return Failed($"{url.Host} did not respond within {HumanFormat.Time(hook.Timeout)}"); }
        return new HookResult(true, null, $"sent to {url.Host}", "");
    }

    private static HookResult Failed(string result) => new(false, null, result, "");
}

/// <summary>Who Holdfast runs as.</summary>
/// <param name="User">Number of the user.</param>
/// <param name="IsRoot">Whether it is the superuser, who can become another.</param>
internal sealed record HookIdentity(int User, bool IsRoot);
