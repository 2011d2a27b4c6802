using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Model;

[Trait("row", "L5")]
public sealed class DirectoryNamesTests
{
    [Theory]
    [InlineData("demo@example.com", "demo_at_example_com")]
    [InlineData("Ann.Lee@Example.com", "Ann_Lee_at_Example_com")]
    [InlineData("a__b@example.com", "a__b_at_example_com")]
    [InlineData("ann+lab@example.com", "annlab_at_example_com")]
    [InlineData("o'neil@example.com", "oneil_at_example_com")]
    [InlineData("jürgen@example.com", "jurgen_at_example_com")]
    [InlineData("ju\u0308rgen@example.com", "jurgen_at_example_com")]
    [InlineData("ß@example.com", "at_example_com")]
    [InlineData("李雷@example.com", "at_example_com")]
    [InlineData("_svc@example.com", "svc_at_example_com")]
    [InlineData("ann \t lee", "ann_lee")]
    [InlineData("ann/lee@example.com", "ann_lee_at_example_com")]
    [InlineData("ann%40example.com", "ann40example_com")]
    [InlineData("user@example.com.", "user_at_example_com")]
    [InlineData("../../etc", "etc")]
    [InlineData("@", "at")]
    public void The_lab_names_directories_after_cleaned_ids(string user, string directory) => Assert.Equal([directory], DirectoryNames.Parse(["ai-lab"]).Of(user));

    [Fact]
    [Trait("lane", "slow")]
    public void Every_character_is_cleaned_as_Python_does_it()
    {
        var names = DirectoryNames.Parse(["ai-lab"]);
        var lines = new StringBuilder();
        for (var code = 0x80; code < 0x110000; code++)
        {
            if (Rune.IsValid(code)) lines.Append(names.Of($"x{new Rune(code)}y")[0]).Append('\n');
        }
        // SHA-256 of the same lines from werkzeug's algorithm in Python 3.11.
        Assert.Equal("556e5115dc15abf7a78a4a9d23345ef4fb416a48f329f7b88e9d68dac2385c51", Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(lines.ToString()))));
    }

    [Theory]
    [InlineData("ada", "ada")]
    [InlineData("Ada.L@x", "-41da-2e-4c-40x", "Ada_2EL_40x")]
    [InlineData("a-b_c", "a-2db-5fc", "a-b_5Fc")]
    [InlineData("é", "-c3-a9", "_C3_A9")]
    public void DockerSpawner_escapes_in_two_ways(string user, params string[] directories) => Assert.Equal(directories, DirectoryNames.Parse(["dockerspawner"]).Of(user));

    [Theory]
    [InlineData("ada-l", "ada-l", "ada-2dl")]
    [InlineData("ada@example.com", "ada-example-com---b5fc85e5", "ada-40example-2ecom", "ada-example-com")]
    [InlineData("7of9", "x-7of9---7f5ddf87", "7of9")]
    [InlineData("\u0130b", "i-b---3b0241ab", "-c4-b0b", "-b")]
    [InlineData("a--b", "a-b---90827a2e", "a-2d-2db", "a--b")]
    [InlineData("a.very.long.name.of.a.user", "a-very-long-name-of-a---a94f8bb6", "a-2every-2elong-2ename-2eof-2ea-2euser", "a-very-long-name-of-a-user")]
    public void KubeSpawner_has_used_three_schemes(string user, params string[] directories) => Assert.Equal(directories, DirectoryNames.Parse(["kubespawner"]).Of(user));

    [Theory]
    [InlineData("ada", "jupyter-ada")]
    [InlineData("ada@lab.example.com", "jupyter-ada@lab.example.co-79f4c")]
    public void The_littlest_JupyterHub_shortens_accounts(string user, string directory) => Assert.Equal([directory], DirectoryNames.Parse(["tljh"]).Of(user));

    [Theory]
    [InlineData("ai-lab", ".")]
    [InlineData("ai-lab", "李雷")]
    [InlineData("plain", "")]
    [InlineData("plain", ".")]
    [InlineData("plain", "..")]
    [InlineData("plain", "a/b")]
    [InlineData("plain", "a\0b")]
    [InlineData("home-{ai-lab}", "...")]
    public void An_id_that_no_directory_is_named_after_has_none(string rule, string user) => Assert.Empty(DirectoryNames.Parse([rule]).Of(user));

    [Fact]
    public void Several_rules_and_templates_give_all_names_once() =>
        Assert.Equal(["a@b", "a_at_b", "jupyterhub-user-a-40b", "jupyterhub-user-a_40b"], DirectoryNames.Parse(["plain", "ai-lab", "{plain}", "jupyterhub-user-{dockerspawner}"]).Of("a@b"));

    [Theory]
    [InlineData("ailab", "unknown rule 'ailab': use one of ai-lab, plain, dockerspawner, kubespawner, tljh, or a template such as home-{plain}")]
    [InlineData("x-{user}", "unknown rule 'user' in the template 'x-{user}': use one of ai-lab, plain, dockerspawner, kubespawner, tljh")]
    [InlineData("a/{plain}", "the template 'a/{plain}' must be the name of one directory, with one rule in braces")]
    [InlineData("{plain}{plain}", "the template '{plain}{plain}' must be the name of one directory, with one rule in braces")]
    public void Unknown_rules_are_errors_that_name_the_known_ones(string rule, string message) => Assert.Equal(message, Assert.Throws<FormatException>(() => DirectoryNames.Parse([rule])).Message);
}
