using System.Text;

namespace Holdfast.State;

/// <summary>Reads files that are held in memory as a whole. A wrong or damaged file must not fill the memory.</summary>
public static class SmallFile
{
    private const int MaxMebibytes = 16;
    private const int MaxBytes = MaxMebibytes << 20;

    /// <summary>The content of a file or pipe.</summary>
    /// <exception cref="IOException">It cannot be read, or is too large.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not read it.</exception>
    public static byte[] ReadBytes(string path)
    {
        using var file = File.OpenRead(path);
        using var content = new MemoryStream();
        var buffer = new byte[4096];
        for (int read; (read = file.Read(buffer)) > 0; content.Write(buffer, 0, read))
        {
            if (content.Length + read > MaxBytes)
                throw new IOException($"{path}: too large for a file of its kind (limit {MaxMebibytes} MiB)");
        }
        return content.ToArray();
    }

    /// <summary>The content of a file in UTF-8.</summary>
    /// <exception cref="IOException">It cannot be read, or is too large.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not read it.</exception>
    public static string ReadText(string path) => Encoding.UTF8.GetString(ReadBytes(path));
}
