using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Tests.Daemon.Configuration.Loading;

/// <summary>Patterns as people write them: by the path that they see.</summary>
public sealed class PatternPathsTests
{
    [Theory]
    [InlineData("/srv/lab/private", "/private")]
    [InlineData("/srv/lab/private/**", "/private/**")]
    [InlineData("./private/", "/private/")]
    [InlineData("/srv/labels", "/srv/labels")]
    [InlineData("/private", "/private")]
    [InlineData("*.tmp", "*.tmp")]
    [InlineData("~$*.docx", "~$*.docx")]
    [InlineData("$RECYCLE.BIN/", "$RECYCLE.BIN/")]
    public void A_full_path_means_the_place_in_the_store(string pattern, string meant) => Assert.Equal(meant, new PatternPaths("/home/ada", new FakePaths()).FromRoot(pattern, "/srv/lab"));

    [Theory]
    [InlineData("~/private", "/private")]
    [InlineData("$HOME/private/", "/private/")]
    [InlineData("${HOME}/private", "/private")]
    public void The_home_directory_is_known_by_its_usual_names(string pattern, string meant) => Assert.Equal(meant, new PatternPaths("/home/ada", new FakePaths()).FromRoot(pattern, "/home/ada"));

    [Theory]
    [InlineData("~/private", true)]
    [InlineData("../private", true)]
    [InlineData("a//b", true)]
    [InlineData("a/./b", true)]
    [InlineData("/a/**/b/", false)]
    [InlineData("~$*", false)]
    [InlineData("...", false)]
    public void A_pattern_that_no_path_can_match_is_noticed(string pattern, bool isFutile) => Assert.Equal(isFutile, new PatternPaths(null, new FakePaths()).MatchesNothing(pattern, "/srv/lab"));

    [Theory]
    [InlineData("/data/ada/private", "/private")]
    [InlineData("/data/ada/private/", "/private/")]
    [InlineData("/data/ada/private/*.key", "/private/*.key")]
    [InlineData("/data/other", "/data/other")]
    public void A_link_on_the_way_to_the_store_changes_nothing(string pattern, string meant)
    {
        var paths = new FakePaths().Link("/home/ada", "/data/ada").Absent("/data/ada/data");
        Assert.Equal(meant, new PatternPaths(null, paths).FromRoot(pattern, "/home/ada"));
    }

    [Theory]
    [InlineData("/home/*/.cache", "/.cache")]
    [InlineData("/home/a?a/mail/*.tmp", "/mail/*.tmp")]
    [InlineData("/home/**/node_modules/", "node_modules/")]
    [InlineData("/home/b*/.cache", "/home/b*/.cache")]
    [InlineData("/home/*/", "/home/*/")]
    [InlineData("/*/*/.cache", "/*/*/.cache")]
    public void A_full_path_may_have_wildcards_above_the_store(string pattern, string meant)
    {
        Assert.Equal(meant, new PatternPaths(null, new FakePaths().Absent("/home/ada/home")).FromRoot(pattern, "/home/ada"));
        // A store with a directory of that name is meant itself.
        Assert.Equal(pattern, new PatternPaths(null, new FakePaths()).FromRoot(pattern, "/home/ada"));
    }

    [Fact]
    public void A_path_that_lies_elsewhere_on_this_machine_matches_nothing_in_the_store()
    {
        var paths = new PatternPaths(null, new FakePaths().Absent("/srv/lab/home"));
        Assert.True(paths.MatchesNothing("/home/ada/private", "/srv/lab"));
        Assert.False(paths.MatchesNothing("/scratch/old", "/srv/lab"));
        Assert.False(paths.MatchesNothing("/home", "/srv/lab"));
    }

    [Theory]
    [InlineData("data", "/srv/data", "/dev", true)]
    [InlineData("[data]", "/srv/data", "/dev/*", true)]
    [InlineData("data", "/srv/data", "./dev", false)]
    [InlineData("data", "/", "/dev", false)]
    public void An_exclusion_for_a_whole_machine_that_hits_a_source_is_a_warning(string from, string root, string pattern, bool warns)
    {
        var result = Reading.Load($$"""
            stores: { data: { kind: local, path: {{root}} }, b: { kind: memory } }
            jobs: { m: { kind: backup, from: {{from}}, to: b, exclude: ['{{pattern}}'] } }
            """);

        Assert.Equal(warns, result.Warnings.Any(one => one.ToString().Contains("it leaves out", StringComparison.Ordinal)));
    }

    [Fact]
    public void So_it_is_while_the_source_has_no_such_directory()
    {
        var result = Reading.Load("""
            stores: { data: { kind: local, path: /srv/data }, b: { kind: memory } }
            jobs: { m: { kind: backup, from: data, to: b, exclude: [/media] } }
            """, paths: new FakePaths().Absent("/srv/data/media"));

        Assert.Contains("it leaves out /srv/data/media", Assert.Single(result.Warnings).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'www/**/.env'", true)]
    [InlineData("'www/**/.env', www/.env", false)]
    [InlineData("'**/.env', 'www/**'", false)]
    public void Two_stars_that_git_would_let_match_no_directory_are_a_warning(string patterns, bool warns)
    {
        var result = Reading.Load($$"""
            stores: { data: { kind: local, path: /srv/data }, b: { kind: memory } }
            jobs: { m: { kind: backup, from: data, to: b, exclude: [{{patterns}}] } }
            """);

        Assert.Equal(warns, result.Warnings.Any(one => one.ToString().Contains("a rule for 'www/.env' too", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("/", "/media", true, null)]
    [InlineData("/", "/srv/data/media", false, null)]
    [InlineData("/srv/a", "/media", false, "it leaves out /a/media and /data/media")]
    [InlineData("/srv/a", "sh:**/media", true, "Borg's prefixes")]
    [InlineData("/srv/a", "!media", true, "does not negate")]
    [InlineData("/srv/a", "$DATA_DIR/media", true, "variables are not expanded")]
    [InlineData("/srv/a", "$RECYCLE.BIN/", true, null)]
    public void An_exclusion_does_not_hit_or_miss_a_further_source_unnoticed(string first, string pattern, bool isSaved, string? warning)
    {
        var result = Reading.Load($$"""
            stores: { a: { kind: local, path: {{first}} }, data: { kind: local, path: /srv/data }, b: { kind: memory } }
            jobs: { m: { kind: backup, from: [a, data], to: b, exclude: ['{{pattern}}'] } }
            """);

        Assert.Equal(isSaved, result.Required.Jobs[0].Filters.Decide(Holdfast.Engine.Model.TreePath.From("data/media"), isDirectory: true).Included);
        if (warning is null) Assert.Empty(result.Warnings);
        else Assert.Contains(warning, Assert.Single(result.Warnings).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/srv/data", "/usr/scratch", true)]
    [InlineData("/usr", "/usr/scratch", false)]
    [InlineData("/srv/data", "/system/usr/scratch", false)]
    public void A_pattern_that_names_a_source_and_a_directory_of_the_machine_is_a_warning(string root, string pattern, bool warns)
    {
        var result = Reading.Load($$"""
            stores: { system: { kind: local, path: / }, usr: { kind: local, path: {{root}} }, b: { kind: memory } }
            jobs: { m: { kind: backup, from: [system, usr], to: b, exclude: ['{{pattern}}'] } }
            """);

        Assert.Equal(warns, result.Warnings.Any(one => one.ToString().Contains("write /system/usr/scratch", StringComparison.Ordinal)));
    }

    [Fact]
    public void An_excluded_full_path_is_left_out_and_a_futile_pattern_is_a_warning()
    {
        const string Jobs = "stores: { a: { kind: local, path: /srv/a }, b: { kind: local, path: /srv/b } }\njobs:\n  m: { kind: copy, from: a, to: b, exclude: ['/srv/a/private', '../x'] }\n";
        var result = Reading.Load(Jobs);
        Assert.False(result.Required.Jobs[0].Filters.Decide(Holdfast.Engine.Model.TreePath.From("private"), isDirectory: true).Included);
        Assert.Contains("jobs.m.exclude: found '../x'", Assert.Single(result.Warnings).ToString(), StringComparison.Ordinal);
    }
}
