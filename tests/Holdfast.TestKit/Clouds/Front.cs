namespace Holdfast.TestKit.Clouds;

/// <summary>Stands in front of a server, and answers requests itself or passes them on.</summary>
public sealed class Front(
    HttpMessageHandler server,
    Func<HttpRequestMessage, Func<Task<HttpResponseMessage>>, Task<HttpResponseMessage>> answer
) : DelegatingHandler(server)
{
    /// <inheritdoc/>
    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    ) => answer(request, () => base.SendAsync(request, cancellationToken));
}
