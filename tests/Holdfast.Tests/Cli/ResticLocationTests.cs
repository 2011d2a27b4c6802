using Holdfast.Cli.Commands;
using Holdfast.Cli.Host;

namespace Holdfast.Tests.Cli;

public sealed class ResticLocationTests
{
    [Theory]
    [InlineData("s3:http://127.0.0.1:9000/bucket/a b", "s3://bucket/a%20b?endpoint=http://127.0.0.1:9000")]
    [InlineData("s3:storage.example/bucket", "s3://bucket?endpoint=https://storage.example")]
    [InlineData("s3:s3.amazonaws.com/bucket/prefix", "s3://bucket/prefix")]
    [InlineData("s3:s3.eu-west-1.amazonaws.com/bucket", "s3://bucket?region=eu-west-1")]
    [InlineData("sftp:ada@nas:/srv/what?", "sftp://ada@nas/srv/what%3F")]
    [InlineData("rclone:Drive:backups/lab", "rclone://Drive/backups/lab")]
    [InlineData("s3://bucket/prefix", "s3://bucket/prefix")]
    [InlineData("rest:https://ada@nas:8000/ada", "rest:https://ada@nas:8000/ada")]
    [InlineData("local:/srv/restic", "/srv/restic")]
    [InlineData("./s3:disk", "./s3:disk")]
    public void A_location_of_restic_becomes_a_URL(string location, string url) =>
        Assert.Equal(url, ResticLocation.AsUrl(location));

    [Theory]
    [InlineData("rest:nas:8000/")]
    [InlineData("sftp:nas:relative")]
    [InlineData("s3:storage.example")]
    [InlineData("s3:https://ada:hunter2@storage.example/bucket")]
    public void Others_are_refused_without_being_repeated(string location) =>
        Assert.DoesNotContain(
            location,
            Assert.Throws<CommandException>(() => ResticLocation.AsUrl(location)).Message,
            StringComparison.Ordinal
        );
}
