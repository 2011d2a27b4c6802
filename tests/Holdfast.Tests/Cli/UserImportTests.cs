using Holdfast.Contracts;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

public sealed class UserImportTests
{
    [Fact]
    public async Task The_users_of_a_platform_get_accounts_for_their_homes()
    {
        using var backup = new BackupFixture("");
        backup.Configure(
            "",
            jobs: $$"""
              orphans: { kind: orphans, store: data, alive: [staff], directory-names: ai-lab }
            environments: { staff: { kind: file, path: {{backup.Place("users.txt")}} } }
            """
        );
        backup.Write("users.txt", "zoe@example.com\n");
        backup.Write("data/zoe_at_example_com/notes", "hers");
        backup.Write("data/ada_at_example_com/notes", "of nobody");
        if (Environment.IsPrivilegedProcess)
            Posix.Chown(Posix.Join(backup.Place("data"), "zoe_at_example_com"u8.ToArray()), 61001, 61001);

        var said = await backup.RunAsync(ExitCode.Done, "user", "import");

        Assert.Matches("ada_at_example_com.*no user has this directory", said);
        var account = Assert.Single(BackupFixture.Rows(await backup.RunAsync(ExitCode.Done, "user", "list", "--json")));
        Assert.Equal("zoe@example.com", account.GetProperty("email").GetString());
        Assert.Equal("zoe_at_example_com", account.GetProperty("directories")[0].GetProperty("path").GetString());
    }
}
