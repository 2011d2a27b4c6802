using Holdfast.Adapters.Files;

namespace Holdfast.Tests.Adapters.Files;

public sealed class PatientResolverTests
{
    [Fact]
    public async Task A_path_that_hangs_is_given_up_on_and_takes_only_one_thread()
    {
        var dead = new DeadMount();
        var resolver = new PatientResolver(dead, TimeSpan.Zero);

        var answers = new[] { resolver.Resolve("/first"), resolver.Resolve("/second") };

        Assert.All(answers, one => Assert.Equal((false, true), (one.Exists, one.IsUnanswered)));
        Assert.Equal("/first", await dead.Asked.Task);
        dead.Back.SetResult();
    }

    private sealed class DeadMount : IPathResolver
    {
        public TaskCompletionSource<string> Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Back { get; } = new();

        public ResolvedPath Resolve(string path)
        {
            Asked.SetResult(path);
            Back.Task.Wait();
            return new ResolvedPath(path, true, []);
        }
    }
}
