using System.Text;
using Holdfast.State;

namespace Holdfast.Daemon.Configuration;

/// <summary>Secret files for a configuration that is not saved yet. They never replace a file: it may be the only key.</summary>
internal sealed class NewSecrets(string stateDirectory)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private readonly Dictionary<string, string> _texts = [];
    private readonly List<string> _written = [];

    /// <summary>The directory of the files.</summary>
    public string Directory { get; } = Path.Combine(stateDirectory, "secrets");

    /// <summary>The files.</summary>
    public IReadOnlyCollection<string> Files => _texts.Keys;

    /// <summary>Chooses a free name for a secret. Nothing is written yet.</summary>
    /// <param name="name">The name of the file, if that is free.</param>
    /// <param name="text">Its content.</param>
    /// <returns>The file.</returns>
    public string Add(string name, string text)
    {
        var (stem, extension) = (Path.GetFileNameWithoutExtension(name), Path.GetExtension(name));
        var file = Path.Combine(Directory, name);
        for (var number = 2; Path.Exists(file) || _texts.ContainsKey(file); number++)
            file = Path.Combine(Directory, $"{stem}-{number}{extension}");
        _texts[file] = text;
        return file;
    }

    /// <summary>Writes the files.</summary>
    /// <exception cref="IOException">One could not be written, or another process has taken its name.</exception>
    public void Write()
    {
        foreach (var (file, text) in _texts)
        {
            new FileStream(file, FileMode.CreateNew, FileAccess.Write).Dispose();
            _written.Add(file);
            AtomicFile.Write(file, Encoding.UTF8.GetBytes(text), OwnerOnly);
        }
    }

    /// <summary>Removes what <see cref="Write"/> has written.</summary>
    public void Remove() => _written.ForEach(File.Delete);
}
