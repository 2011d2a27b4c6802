using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Holdfast.Adapters.Files;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// The address on which an rclone process listens: a Unix socket in a private directory, or for old versions a port of the loopback
/// interface, with a random name, password and certificate for each start. So no other process can impersonate it, even if it
/// takes over the port later.
/// </summary>
internal sealed class RcloneAddress : IDisposable
{
    private const string SocketName = "rc";
    private const string CertificateName = "certificate";
    private const string KeyName = "key";
    private readonly PrivateDirectory _directory;
    private readonly byte[]? _certificate;
    private readonly int _port;
    private readonly string _user = RandomNumberGenerator.GetHexString(16, lowercase: true);
    private readonly string _password = RandomNumberGenerator.GetHexString(48, lowercase: true);

    private RcloneAddress(PrivateDirectory directory, byte[]? certificate) =>
        (_directory, _certificate, _port) = (directory, certificate, certificate is null ? 0 : FindFreePort());

    /// <summary>Whether it is a Unix socket.</summary>
    public bool IsSocket => _certificate is null;

    /// <summary>Creates an address.</summary>
    /// <param name="isSocket">Whether the program supports Unix sockets.</param>
    /// <param name="now">The current time.</param>
    public static RcloneAddress Make(bool isSocket, DateTimeOffset now)
    {
        var directory = PrivateDirectory.Make();
        try { return new RcloneAddress(directory, isSocket ? null : Certify(directory, now)); }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    /// <summary>The environment variables for the process. Only its owner can read them.</summary>
    public IEnumerable<KeyValuePair<string, string>> EnvironmentVariables()
    {
        // Rclone refuses most commands without a password, also on a socket.
        yield return new("RCLONE_RC_USER", _user);
        yield return new("RCLONE_RC_PASS", _password);
        yield return new("RCLONE_RC_ADDR", IsSocket ? $"unix://{_directory.PathOf(SocketName)}" : $"127.0.0.1:{_port}");
        if (IsSocket) yield break;
        yield return new("RCLONE_RC_CERT", _directory.PathOf(CertificateName));
        yield return new("RCLONE_RC_KEY", _directory.PathOf(KeyName));
    }

    /// <summary>Deletes the files that the process has read.</summary>
    public void Settle()
    {
        if (IsSocket) return;
        _directory.Remove(CertificateName);
        _directory.Remove(KeyName);
    }

    /// <summary>Creates a client for the process.</summary>
    public HttpClient Connect()
    {
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, UseCookies = false };
        if (IsSocket) handler.ConnectCallback = ConnectAsync;
        else handler.SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null
            && shown.GetRawCertData().AsSpan().SequenceEqual(_certificate) };
        var client = new HttpClient(handler) { BaseAddress = new Uri(IsSocket ? "http://rclone/" : FormattableString.Invariant($"https://127.0.0.1:{_port}/")),
            Timeout = Timeout.InfiniteTimeSpan };
        client.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"{_user}:{_password}")));
        return client;
    }

    /// <inheritdoc/>
    public void Dispose() => _directory.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(_directory.PathOf(SocketName)), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    // If another process takes the port first, rclone ends and is started again with a new one.
    private static int FindFreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    private static byte[] Certify(PrivateDirectory directory, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=rclone of Holdfast", key, HashAlgorithmName.SHA256);
        using var made = request.CreateSelfSigned(now - TimeSpan.FromDays(1), now + TimeSpan.FromDays(3650));
        directory.Write(KeyName, key.ExportPkcs8PrivateKeyPem() + "\n");
        directory.Write(CertificateName, made.ExportCertificatePem() + "\n");
        return made.GetRawCertData();
    }
}
