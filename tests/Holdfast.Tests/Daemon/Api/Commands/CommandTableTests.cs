using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Api.Commands;

namespace Holdfast.Tests.Daemon.Api.Commands;

/// <summary>The one table of commands.</summary>
public sealed class CommandTableTests
{
    [Fact]
    public void Every_name_of_the_contract_is_a_command() => Assert.Equal(
        typeof(CommandNames).GetFields().Select(field => (string)field.GetRawConstantValue()!).Order(StringComparer.Ordinal),
        CommandTable.All.Select(command => command.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void Only_administrators_change_accounts_and_the_configuration() => Assert.Equal(
        [CommandNames.Cluster, CommandNames.Login, CommandNames.Purge, CommandNames.Reload, CommandNames.Token, CommandNames.User],
        CommandTable.All.Where(command => command.Role == Role.Admin).Select(command => command.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void A_viewer_writes_nothing() => Assert.All(CommandTable.All.Where(command => command.Role == Role.Viewer), command => Assert.True(command.IsReadOnly, command.Name));

    [Fact]
    public void An_unknown_name_is_no_command() => Assert.Null(CommandTable.Find("a command that is new"));
}
