using Holdfast.Integration.Cluster;
using Holdfast.Integration.Drive;
using Holdfast.Integration.Faults;
using Holdfast.Integration.Orphans;
using Holdfast.Integration.S3;

namespace Holdfast.Integration;

/// <summary>Runs the tests; called with <c>worker</c> or <c>orphans</c> it is a process that tests start in order to break it, with <c>drive</c> an emulator of Drive, with <c>s3</c> an S3 server, with <c>cluster</c> a node of a cluster.</summary>
internal static class Program
{
    public static Task<int> Main(string[] args) => args switch
    {
        ["worker", .. var rest] => Worker.RunAsync(rest),
        ["orphans", .. var rest] => OrphanWorker.RunAsync(rest),
        ["cluster", .. var rest] => ClusterWorker.RunAsync(rest),
        ["without-proc", .. var rest] => Task.FromResult(Cli.RescueSystemTests.Work(rest)),
        ["drive"] => EmulatorProgram.RunAsync(),
        ["s3"] => BucketProgram.RunAsync(),
        _ => Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args),
    };
}
