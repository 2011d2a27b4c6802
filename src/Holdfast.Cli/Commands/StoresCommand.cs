using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast stores test NAME</c>, <c>holdfast stores forget NAME</c>, <c>holdfast stores take-over NAME</c>, <c>holdfast stores release NAME</c>.</summary>
internal static class StoresCommand
{
    public static Command Make(GlobalOptions globals) =>
        new(CommandNames.Stores, "Manage stores.")
        {
            Action(
                globals,
                "test",
                "Test whether a store can be reached, read and written, and what its server supports.",
                hasDryRun: false
            ),
            Action(
                globals,
                "forget",
                "Accept a store that was replaced on purpose; the next run uses what it finds.",
                hasDryRun: true
            ),
            Action(
                globals,
                "take-over",
                "Let the next run write to a store last changed by another Holdfast installation.",
                hasDryRun: true
            ),
            Action(
                globals,
                "release",
                "Stop using a removable store, so that its disk can be unmounted.",
                hasDryRun: false
            ),
            Action(
                globals,
                "retire",
                "Forget a lost or broken one of the disks that a store uses in turn.",
                hasDryRun: true,
                new Argument<string>("disk") { Description = "Name of the disk, as 'holdfast status' shows it." }
            ),
        };

    private static Command Action(
        GlobalOptions globals,
        string name,
        string about,
        bool hasDryRun,
        Argument? second = null
    )
    {
        var command = new Command(name, about) { new Argument<string>("store") { Description = "Store name." } };
        if (second is not null)
            command.Add(second);
        if (hasDryRun)
            command.Add(GlobalOptions.DryRun());
        return globals.Forward(command, CommandNames.Stores, name);
    }
}
