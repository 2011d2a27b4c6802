using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>
/// This machine, as stores are told of it. The system's id of a machine must not leave it: as <c>sd_id128_get_machine_app_specific</c> does, an id of
/// our own is made from it, from which nobody finds the other.
/// </summary>
/// <param name="read">Reads a file of the machine, with its status time; null when it is not there.</param>
/// <param name="host">The machine's name.</param>
internal sealed class MachineId(Func<string, (string? Text, long Ctime)> read, string host)
{
    private static readonly string[] Files = ["/etc/machine-id", "/var/lib/dbus/machine-id"];

    /// <summary>Says which application an id is for; it must never change.</summary>
    private static readonly byte[] Application = Convert.FromHexString("9d1f7c1be3c24b0c8f0e5a3d62b7a419");

    /// <summary>This machine.</summary>
    public static Installation Current => new MachineId(Read, Environment.MachineName).Find();

    /// <summary>The machine; where it has no id, as in many containers, its name stands for one.</summary>
    public Installation Find()
    {
        var (text, written) = Files.Select(read).FirstOrDefault(file => Parse(file.Text) is not null);
        var id = Parse(text) ?? SHA256.HashData(Encoding.UTF8.GetBytes(host))[..16];
        var made = HMACSHA256.HashData(id, Application)[..16];
        // A UUID of version 4, as systemd makes it.
        made[6] = (byte)((made[6] & 0x0F) | 0x40);
        made[8] = (byte)((made[8] & 0x3F) | 0x80);
        return new Installation(Convert.ToHexStringLower(made), host) { IdWritten = written };
    }

    // Containers hide the id behind /dev/null.
    private static (string?, long) Read(string path)
    {
        if (new SystemPathResolver().Resolve(path).End?.Kind != PathStepKind.File) return default;
        var file = ExternalFile.Read(path);
        return (Encoding.UTF8.GetString(file.Content.Span), file.Ctime);
    }

    private static byte[]? Parse(string? text) => text?.Trim() is { Length: 32 } id && id.All(char.IsAsciiHexDigit) && id.Trim('0').Length > 0 ? Convert.FromHexString(id) : null;
}
