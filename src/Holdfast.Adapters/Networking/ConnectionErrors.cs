using System.Net.Sockets;
using System.Security.Authentication;

namespace Holdfast.Adapters.Networking;

/// <summary>Recognizes connection errors that persist until the configuration or the server is corrected.</summary>
internal static class ConnectionErrors
{
    private const string Bundle = "SSL_CERT_FILE";

    /// <summary>Cause and remedy of a connection that cannot be made; null for errors that may pass.</summary>
    /// <param name="error">The error.</param>
    /// <param name="bundle">The setting that names a file with further certificates.</param>
    public static string? Explain(Exception error, string bundle = Bundle)
    {
        for (Exception? cause = error; cause is not null; cause = cause.InnerException)
        {
            // A resolver that cannot be reached answers TryAgain instead.
            if (cause is SocketException { SocketErrorCode: SocketError.HostNotFound }) return $"the name of the server does not exist ({error.Message}): check the address in the configuration";
            // One that a callback throws is inside a general one.
            if (cause is AuthenticationException { InnerException: not AuthenticationException }) return $"no secure connection to the server: {cause.Message}{Remedy(cause.Message, bundle)}";
        }
        return null;
    }

    /// <summary>Cause and remedy of a connection whose certificate was rejected.</summary>
    /// <param name="errors">The names of what is wrong with it.</param>
    public static string OfCertificate(string errors) => $"no secure connection to the server: its certificate is not valid ({errors}){Remedy(errors, Bundle)}";

    // The names of the chain errors are part of the message in all languages.
    private static string Remedy(string message, string bundle) =>
        message.Contains("UntrustedRoot", StringComparison.Ordinal) || message.Contains("PartialChain", StringComparison.Ordinal)
            ? $". If the certificate is your own, add it or its authority to the trusted certificates of this machine, or name its file in {bundle}"
            : message.Contains("NameMismatch", StringComparison.Ordinal) ? ". The certificate is for another name: use that name in the address" : "";
}
