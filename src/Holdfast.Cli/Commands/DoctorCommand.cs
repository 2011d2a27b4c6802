using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast doctor</c>.</summary>
internal static class DoctorCommand
{
    public static Command Make(GlobalOptions globals) =>
        globals.Forward(
            new(
                "doctor",
                "Check access, permissions, consistency, disk space and state. Exit codes: 0 healthy, 1 warnings, 2 errors."
            )
            {
                new Option<bool>("--deep")
                {
                    Description = "Also check the state database for damage, and all owners and modes.",
                },
            },
            screen => new DoctorView(screen),
            CommandNames.Doctor
        );
}
