using System.Xml.Linq;

namespace Holdfast.Tests.Architecture;

/// <summary>Which project may know which.</summary>
public sealed class ProjectTests
{
    private static readonly Dictionary<string, string[]> MayReference = new(StringComparer.Ordinal)
    {
        ["Holdfast.Contracts"] = [],
        ["Holdfast.Formatting"] = [],
        ["Holdfast.Engine"] = ["Holdfast.Formatting"],
        ["Holdfast.State"] = ["Holdfast.Engine"],
        ["Holdfast.Adapters"] = ["Holdfast.Engine"],
        ["Holdfast.Daemon"] = ["Holdfast.Adapters", "Holdfast.Contracts", "Holdfast.Engine", "Holdfast.Formatting", "Holdfast.State"],
        ["Holdfast.Cli"] = ["Holdfast.Contracts", "Holdfast.Daemon", "Holdfast.Formatting"],
    };

    private static readonly Dictionary<string, string[]> DaemonLayers = new(StringComparer.Ordinal)
    {
        ["Configuration"] = [],
        ["Legacy"] = ["Configuration"],
        ["Jobs"] = ["Configuration"],
        ["Restoring"] = ["Configuration", "Jobs"],
        ["Cluster"] = ["Configuration", "Legacy", "Jobs"],
        ["Environments"] = ["Configuration", "Jobs", "Restoring"],
        ["Kinds"] = ["Configuration", "Legacy", "Jobs", "Restoring", "Cluster", "Environments"],
        ["Monitoring"] = ["Configuration", "Legacy", "Jobs", "Restoring", "Cluster", "Environments"],
        ["Api"] = ["Configuration", "Legacy", "Jobs", "Restoring", "Cluster", "Environments", "Monitoring"],
        ["Legacy.Api"] = ["Configuration", "Jobs", "Monitoring", "Api"],
    };

    /// <summary>Uses of types in another layer of Holdfast.Daemon.</summary>
    internal static IEnumerable<(string User, string Used, TypeUse Type)> UsesBetweenLayers => SourceModel.HouseUses
        .Select(use => (User: LayerOf(use.UserNamespace), Used: LayerOf(use.UsedNamespace), Type: use))
        .Where(use => use.User is not null && use.Used is not null && use.User != use.Used)
        .Select(use => (use.User!, use.Used!, use.Type));

    private static readonly string[] Beyond = ["Holdfast.Daemon", "Holdfast.Adapters", "Holdfast.State", "Holdfast.Engine"];

    [Fact]
    public void Projects_declare_only_the_references_they_may_have() => SourceModel.Holds(
        "Contracts and Formatting stand alone; the Engine knows Formatting; State and Adapters know the Engine; the Daemon composes; the Cli knows Contracts and, for hosting, the Daemon.",
        SourceModel.Projects.Keys.SelectMany(project => Declared(project).Except(MayReference[project]).Select(other => $"{project} references {other}")));

    [Fact]
    public void Assemblies_use_only_what_their_project_may_reference() => SourceModel.Holds(
        "A reference that comes in through another project does not count as allowed (the Cli has a rule of its own below).",
        SourceModel.Assemblies.SelectMany(assembly => assembly.Value.MainModule.AssemblyReferences
            .Select(reference => reference.Name)
            .Where(name => name.StartsWith("Holdfast.", StringComparison.Ordinal) && assembly.Key != "Holdfast.Cli" && !MayReference[assembly.Key].Contains(name))
            .Select(name => $"{assembly.Key} uses {name}")));

    [Fact]
    public void Every_project_below_src_is_known_to_these_rules() => SourceModel.Holds(
        "A new project is named in the house tests with what it may reference.",
        Directory.EnumerateFiles(Path.Combine(SourceModel.Root, "src"), "*.csproj", SearchOption.AllDirectories)
            .Select(file => Path.GetFileNameWithoutExtension(file)!)
            .Where(project => !SourceModel.Projects.ContainsKey(project)));

    [Fact]
    public void Commands_use_of_the_daemon_its_configuration_only() => SourceModel.Holds(
        "The Cli uses Contracts and the types of Holdfast.Daemon.Configuration, with the secrets it refers to, and the importers. Only DaemonFacade, which hosts the daemon in the process, uses the rest of the Daemon, and State, Adapters and Engine.",
        SourceModel.Assemblies["Holdfast.Cli"].MainModule.Types
            .SelectMany(TypeUses.Of)
            .Where(use => use.User != "Holdfast.Cli.DaemonFacade" && Beyond.Any(space => IsIn(use.UsedNamespace, space)) 
                && !IsIn(use.UsedNamespace, "Holdfast.Daemon.Configuration") && LayerOf(use.UsedNamespace) != "Legacy"
                && !IsIn(use.UsedNamespace, "Holdfast.Adapters.Secrets"))
            .Select(use => $"{use.User} uses {use.Used}"));

    [Fact]
    public void Layers_of_the_daemon_use_only_lower_ones() => SourceModel.Holds(
        "ARCHITECTURE.md lists the layers of Holdfast.Daemon and what each may use. Types at the root of the project combine them.",
        UsesBetweenLayers.Where(use => !DaemonLayers[use.User].Contains(use.Used)).Select(use => $"{use.Type.User} uses {use.Type.Used}"));

    [Fact]
    public void The_copyright_file_of_the_package_names_every_library()
    {
        var copyright = SourceModel.Read("packaging/debian/copyright");
        SourceModel.Holds("packaging/debian/copyright names the libraries in the program, with their licenses.",
            SourceModel.Projects.Keys.SelectMany(project => Elements(project, "PackageReference"))
                .Select(reference => reference.Attribute("Include")!.Value)
                .Where(library => !copyright.Contains($"{library}:", StringComparison.Ordinal) && !copyright.Contains($"{library},", StringComparison.Ordinal)));
    }

    // The folder below the project; null for types at its root and for other projects.
    private static string? LayerOf(string space) =>
        space == "Holdfast.Daemon.Legacy.Api" ? "Legacy.Api"
        : space.StartsWith("Holdfast.Daemon.", StringComparison.Ordinal) ? space.Split('.')[2] : null;

    private static bool IsIn(string name, string space) => name == space || name.StartsWith(space + ".", StringComparison.Ordinal);

    private static IEnumerable<string> Declared(string project) => Elements(project, "ProjectReference")
        .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value.Replace('\\', '/')));

    private static IEnumerable<XElement> Elements(string project, string name) => XDocument
        .Load(Path.Combine(SourceModel.Root, "src", project, $"{project}.csproj"))
        .Descendants(name);
}
