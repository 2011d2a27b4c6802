namespace Holdfast.Adapters.Networking;

/// <summary>
/// Gives <c>ssh</c> a password. It takes one only from a terminal or from a program, so it starts this program again,
/// which finds the password in its environment. Other users cannot read that.
/// </summary>
public static class SshPassword
{
    private const string PasswordVariable = "HOLDFAST_SSH_PASSWORD";
    private const string AccountVariable = "HOLDFAST_SSH_ACCOUNT";

    /// <summary>Answers a question of <c>ssh</c>.</summary>
    /// <returns>The exit code; null if this process was not started for that.</returns>
    public static int? Answer(string prompt, Func<string, string?> variable, TextWriter output)
    {
        if (variable(PasswordVariable) is not { } password || variable(AccountVariable) is not { } account)
            return null;
        // Jump hosts and keys ask the same program, and must not get this password.
        if (
            !prompt.StartsWith($"{account}'s password", StringComparison.Ordinal)
            && !prompt.StartsWith($"({account}) ", StringComparison.Ordinal)
        )
            return 1;
        output.WriteLine(password);
        return 0;
    }

    /// <summary>The variables for <c>ssh</c>.</summary>
    /// <param name="account">User and host, as <c>ssh</c> names them in its questions.</param>
    /// <param name="password">The password.</param>
    internal static Dictionary<string, string> Variables(string account, string password) =>
        new()
        {
            ["SSH_ASKPASS"] =
                Environment.ProcessPath is { } path && Path.GetFileName(path) != "dotnet"
                    ? path
                    : Path.Combine(AppContext.BaseDirectory, "holdfast"),
            ["SSH_ASKPASS_REQUIRE"] = "force",
            [AccountVariable] = account,
            [PasswordVariable] = password,
        };
}
