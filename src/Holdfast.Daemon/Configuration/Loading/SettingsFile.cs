using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Programs;
using Holdfast.Contracts.Api;
using Holdfast.State;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>The configuration file, as people see and change it while the daemon runs, and the proposal to change it.</summary>
/// <param name="sources">What the running configuration was made from.</param>
internal sealed class SettingsFile(ConfigSources sources)
{
    /// <summary>Name of the proposal in the state directory.</summary>
    public const string ProposalName = "proposed-config.json";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private readonly Lock _gate = new();
    private readonly string _proposal = System.IO.Path.Combine(sources.StateDirectory, ProposalName);

    /// <summary>The file.</summary>
    public string Path { get; } = System.IO.Path.GetFullPath(sources.File, sources.WorkingDirectory);

    /// <summary>How it is read.</summary>
    public ConfigSources Sources => sources;

    /// <summary>The command that applies a proposal.</summary>
    public string ApplyCommand => "sudo holdfast config apply"
        + (Path == ConfigLocator.SystemFile ? "" : $" --config {ShellWord.Of(Path)}")
        + (sources.StateDirectory == ConfigLocator.SystemState ? "" : $" --state {ShellWord.Of(sources.StateDirectory)}");

    /// <summary>Whether something has its name.</summary>
    public bool Exists => System.IO.Path.Exists(Path);

    /// <summary>Its content; empty while there is no file.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public string Read() => Exists ? TextDecoder.Decode(SmallFile.ReadBytes(Path)).Text : "";

    /// <summary>SHA-256 of a text in lower-case hexadecimal.</summary>
    public static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>Loads the file. A file that does not exist is an error.</summary>
    public ConfigResult Load() => ConfigLoader.Load(sources);

    /// <summary>What holds while there is no file: defaults, environment and flags, without stores and jobs.</summary>
    /// <exception cref="ConfigException">Environment or flags have errors.</exception>
    public HoldfastConfig LoadEmpty() => ConfigLoader.Load(sources with { Text = "", MayLackStores = true }).Required;

    /// <summary>Loads a text in the place of the file.</summary>
    public ConfigResult Check(string text) => ConfigLoader.Load(sources with { Text = text });

    /// <summary>Reads a file as loading does; null if that would report an error.</summary>
    public byte[]? TryRead(string path) => ConfigFileReader.Read(sources.Paths, sources.IsPrivileged, path, "", Origin.Default, []);

    /// <summary>Compares what the caller of a command configured with the configuration in effect.</summary>
    public CallerSettings CallerSettings(HoldfastConfig current) => new(sources, current);

    /// <summary>Whether this process can replace the file.</summary>
    public bool CanWrite
    {
        get
        {
            // What the service writes belongs to its account, and a process with capabilities loads only what belongs to root.
            if (sources.IsPrivileged && !Environment.IsPrivilegedProcess) return false;
            var directory = System.IO.Path.GetDirectoryName(Path)!;
            while (!Directory.Exists(directory)) directory = System.IO.Path.GetDirectoryName(directory)!;
            try
            {
                // Modes do not tell: the file system may be mounted read-only for this process.
                using var probe = new FileStream(System.IO.Path.Combine(directory, $".{System.IO.Path.GetRandomFileName()}"), new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Options = FileOptions.DeleteOnClose });
                return true;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException) { return false; }
        }
    }

    /// <summary>Settings that only a person on the machine applies, as errors.</summary>
    /// <param name="before">The present configuration.</param>
    /// <param name="after">The new one.</param>
    public IReadOnlyList<ConfigError> SystemChanges(HoldfastConfig before, HoldfastConfig after) => SystemDirectories.Changes(before, after, sources.Paths);

    /// <summary>Whether the system applies proposals for this file by itself.</summary>
    public bool IsAppliedBySystem =>
        sources.IsPrivileged && !Environment.IsPrivilegedProcess && File.Exists(sources.ApplyFile) && File.ReadAllText(sources.ApplyFile).Contains($" --config {Path} ", StringComparison.Ordinal);

    /// <summary>
    /// Saves a text completely or not at all, with the owner of the file. The previous content stays beside it as <c>.before</c>, and a proposal is dropped.
    /// Both may contain secrets: whatever the mode of the file was, other users cannot read them.
    /// </summary>
    /// <param name="text">The text; it was checked.</param>
    /// <param name="wasDigest">Digest of the text it was made from.</param>
    /// <param name="isForDaemon">Whether an administrator saves it for a daemon that may be another user, which then reads it by its group.</param>
    /// <param name="keepsProposal">Whether the caller drops the proposal later.</param>
    /// <returns>False, and nothing is changed, when the file has another content by now.</returns>
    /// <exception cref="IOException">It could not be written.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not.</exception>
    public bool Save(string text, string wasDigest, bool isForDaemon = false, bool keepsProposal = false)
    {
        lock (_gate)
        {
            var before = Read();
            if (Digest(before) != wasDigest) return false;
            if (!Exists)
            {
                ConfigInit.Save(Path, text, isPrivate: true);
                if (isForDaemon && sources.Paths.Resolve(Path).End is { } made && GroupOfDaemon(made) is { } group) Share(Path, made.Uid, group);
            }
            else if (text != before)
            {
                var group = isForDaemon ? ReadingGroup() : null;
                Replace($"{Path}.before", before, group);
                Replace(Path, text, group);
            }
            // A state directory that does not exist yet has none.
            if (!keepsProposal && File.Exists(_proposal)) File.Delete(_proposal);
            return true;
        }
    }

    /// <summary>Drops a proposal, unless a later one has replaced it.</summary>
    public void Drop(SettingsProposal proposal)
    {
        if (Proposal()?.Digest == proposal.Digest) File.Delete(_proposal);
    }

    /// <summary>Keeps a text as a proposal, for <c>holdfast config apply</c>. One that is equal to the file withdraws the proposal.</summary>
    /// <param name="text">The text; it was checked.</param>
    /// <param name="wasDigest">Digest of the text it was made from.</param>
    /// <returns>False, and nothing is changed, when the file has another content by now.</returns>
    public bool Propose(string text, string wasDigest)
    {
        lock (_gate)
        {
            if (Digest(Read()) != wasDigest) return false;
            if (Digest(text) == wasDigest) File.Delete(_proposal);
            else AtomicFile.Write(_proposal, JsonSerializer.SerializeToUtf8Bytes(new SettingsChange { Text = text, WasDigest = wasDigest }, ApiJson.Default.SettingsChange), OwnerOnly);
            return true;
        }
    }

    /// <summary>The proposal; null when there is none.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public SettingsProposal? Proposal()
    {
        if (!File.Exists(_proposal)) return null;
        try
        {
            var change = JsonSerializer.Deserialize(SmallFile.ReadBytes(_proposal), ApiJson.Default.SettingsChange) ?? throw new JsonException("it is empty");
            return new SettingsProposal { Text = change.Text, Digest = Digest(change.Text), WasDigest = change.WasDigest, Time = File.GetLastWriteTimeUtc(_proposal), Command = ApplyCommand };
        }
        catch (JsonException e) { throw new IOException($"the proposal {_proposal} is damaged ({e.Message}); delete it, and save the configuration again", e); }
    }

    private void Replace(string path, string text, int? group)
    {
        var owner = sources.Paths.Resolve(Path).End;
        AtomicFile.Write(path, Encoding.UTF8.GetBytes(text), OwnerOnly);
        if (owner is null) return;
        if (Environment.IsPrivilegedProcess) Ownership.Give(path, owner.Uid, owner.Gid);
        if (group is { } readers) Share(path, owner.Uid, readers);
    }

    // The group that may go on reading the file: the one that it was shared with, or that of a daemon which read it as everybody could.
    private int? ReadingGroup()
    {
        if (sources.Paths.Resolve(Path).End is not { } file) return null;
        var mode = File.GetUnixFileMode(Path);
        if ((mode & UnixFileMode.OtherRead) != 0) return GroupOfDaemon(file);
        return (mode & UnixFileMode.GroupRead) != 0 ? file.Gid : null;
    }

    // The state directory belongs to the daemon's user.
    private int? GroupOfDaemon(PathStep file) => sources.Paths.Resolve(sources.StateDirectory).End is { } state && state.Uid != file.Uid ? state.Gid : null;

    private void Share(string path, int owner, int group)
    {
        if (Environment.IsPrivilegedProcess) Ownership.Give(path, owner, group);
        // Without privileges the file may have got another group.
        if (sources.Paths.Resolve(path).End?.Gid == group) File.SetUnixFileMode(path, OwnerOnly | UnixFileMode.GroupRead);
    }
}
