using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Holdfast.Adapters.Networking;

/// <summary>A file with authorities that are trusted in addition to those of the machine.</summary>
/// <param name="setting">The variable that names it, for messages.</param>
/// <param name="file">Its path.</param>
internal sealed class CertificateBundle(string setting, string file)
{
    /// <summary>Checks the certificate of a server. The file is read only if the machine does not trust it.</summary>
    /// <exception cref="AuthenticationException">It is not valid.</exception>
    public bool Validate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
            return true;
        if (
            errors != SslPolicyErrors.RemoteCertificateChainErrors
            || chain is null
            || certificate is not X509Certificate2 own
        )
            throw new AuthenticationException($"its certificate is not valid ({errors})");
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        try
        {
            chain.ChainPolicy.CustomTrustStore.ImportFromPemFile(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new AuthenticationException($"{setting} cannot be read: {e.Message}");
        }
        if (chain.Build(own))
            return true;
        // The file may have the server's own certificate instead of its authority.
        if (
            chain.ChainPolicy.CustomTrustStore.Any(one => one.RawDataMemory.Span.SequenceEqual(own.RawDataMemory.Span))
            && chain.ChainStatus.All(one =>
                one.Status is X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot
            )
        )
            return true;
        var causes = string.Join(", ", chain.ChainStatus.Select(status => status.Status).Distinct());
        throw new AuthenticationException($"its certificate is not valid ({causes}), also with {setting} ({file})");
    }
}
