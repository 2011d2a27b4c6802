using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Holdfast.Adapters.Peers;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Holdfast.Daemon.Cluster.Peers;

/// <summary>Lets requests through to routes that their callers may use, and answers errors.</summary>
internal sealed class PeerGate(PeerDirectory directory, bool isCoordinator, ILog log)
{
    /// <summary>Header with the registry's reason for a refusal.</summary>
    public const string Refusal = "Holdfast-Refusal";

    private const int MaxPerNode = 256;
    private const int MaxAnonymous = 16;
    private readonly ConcurrentDictionary<string, int> _active = new(StringComparer.Ordinal);

    /// <summary>Handles a request.</summary>
    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        try { await AdmitAsync(context, next); }
        catch (Exception e) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested) { await RefuseAsync(context, e); }
        // What was sent is cut off, so that the other node cannot take it for complete.
        catch (Exception e) when (e is StoreException or InvalidDataException or OperationCanceledException) { context.Abort(); }
    }

    private async Task AdmitAsync(HttpContext context, RequestDelegate next)
    {
        var access = context.GetEndpoint()?.Metadata.GetMetadata<PeerAccess>() ?? throw new PeerRefusedException(404, "there is no such route in this version of Holdfast");
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size) size.MaxRequestBodySize = access.MaxBody;
        var caller = context.Features.Get<PeerCertificate>();
        if (access.Role is { } needed)
        {
            if (caller is null) throw new PeerRefusedException(401, "a certificate of the cluster is required");
            var role = directory.Check(caller, access.AdmitsUnknown);
            // Sets are for all nodes. Which of them this node has is decided where they are opened.
            if (role < needed && !IsOfSet(context) && !IsInherited(context, caller)) throw new PeerRefusedException(403, $"this requires the role {PeerCertificate.WordOf(needed)}; the node has the role {PeerCertificate.WordOf(role)}");
        }
        if (access.IsOfCoordinators && !isCoordinator) throw new PeerRefusedException(421, "this node is not a coordinator");
        var who = access.Role is null ? "" : caller!.Id;
        try
        {
            if (_active.AddOrUpdate(who, 1, (_, count) => count + 1) > (access.Role is null ? MaxAnonymous : MaxPerNode))
                throw new PeerRefusedException(429, "too many requests at once; try again later");
            await next(context);
        }
        finally
        {
            if (_active.AddOrUpdate(who, 0, (_, count) => count - 1) == 0) _active.TryRemove(new KeyValuePair<string, int>(who, 0));
        }
    }

    private bool IsInherited(HttpContext context, PeerCertificate caller) =>
        context.Request.RouteValues["node"] is string node && context.Request.RouteValues["share"] is string share
        && directory.Find(caller.Id)?.Inherits.Any(tree => tree.Name == new TreeId(node, share)) == true;

    private static bool IsOfSet(HttpContext context) => context.Request.RouteValues["share"] is string tree && SetName.Parse(tree) is not null;

    private async Task RefuseAsync(HttpContext context, Exception error)
    {
        var (status, refusal) = error switch
        {
            PeerRefusedException refused => (refused.Status, refused.Refusal),
            BadHttpRequestException bad => (bad.StatusCode, null),
            InvalidDataException or JsonException => (StatusCodes.Status400BadRequest, null),
            JoinException => (StatusCodes.Status403Forbidden, null),
            StoreException => (StatusCodes.Status409Conflict, null),
            RegistryException registry => (registry.Refusal is RegistryRefusal.Unavailable or RegistryRefusal.Standby ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status403Forbidden, registry.Refusal),
            _ => (StatusCodes.Status500InternalServerError, default(RegistryRefusal?)),
        };
        if (status == StatusCodes.Status500InternalServerError) log.Write(LogLevel.Error, "cluster", $"{context.Request.Method} {context.Request.Path} failed: {error}");
        var body = error is StoreException store ? TreeServer.Describe(store)
            : Encoding.UTF8.GetBytes(status == StatusCodes.Status500InternalServerError ? "the node failed to answer; its log says why" : error.Message);
        context.Response.Clear();
        context.Response.StatusCode = status;
        if (refusal is { } reason) context.Response.Headers[Refusal] = reason.ToString();
        context.Response.ContentLength = body.Length;
        await context.Response.Body.WriteAsync(body, context.RequestAborted);
    }
}
