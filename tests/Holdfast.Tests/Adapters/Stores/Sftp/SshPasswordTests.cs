using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Stores.Sftp;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

public sealed class SshPasswordTests
{
    [Theory]
    [InlineData("ada@nas's password: ", "secret\n")]
    [InlineData("(ada@nas) Password: ", "secret\n")]
    [InlineData("ada@jump's password: ", "")]
    [InlineData("(ada@jump) ada@nas's password: ", "")]
    [InlineData("Enter passphrase for key '/etc/holdfast/id': ", "")]
    public void Only_the_server_of_the_store_gets_its_password(string prompt, string expected)
    {
        var account = new SshSettings("host short\nuser ada\nhostname nas\n", "").Account;
        var variables = SshPassword.Variables(account, "secret");
        using var output = new StringWriter();

        var code = SshPassword.Answer(prompt, variables.GetValueOrDefault, output);

        Assert.Equal((expected == "" ? 1 : 0, expected), (code, output.ToString()));
    }
}
