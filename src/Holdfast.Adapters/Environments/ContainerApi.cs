using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Environments;

/// <summary>The API of a container runtime on this machine: Docker's, which Podman serves too.</summary>
public sealed class ContainerApi : IDisposable
{
    private readonly JsonApi _api;
    private readonly TimeSpan _timeout;

    /// <summary>Uses the API behind a socket.</summary>
    /// <param name="socket">Path of the socket.</param>
    /// <param name="timeout">How long one answer may take.</param>
    /// <param name="time">The clock.</param>
    /// <param name="handler">Carries requests; null for the socket.</param>
    public ContainerApi(string socket, TimeSpan timeout, TimeProvider time, HttpMessageHandler? handler = null)
    {
        (Socket, _timeout) = (socket, timeout);
        _api = new JsonApi(handler ?? Connections(), new Uri("http://localhost/"), $"the container runtime at {socket}", timeout, time) { Explain = Explain };
    }

    /// <summary>Path of the socket.</summary>
    public string Socket { get; }

    /// <summary>Lists all containers, in any state.</summary>
    /// <exception cref="EnvironmentException">There was no complete answer.</exception>
    public Task<IReadOnlyList<Container>> ListAsync(CancellationToken cancellation) =>
        _api.RequestAsync<IReadOnlyList<Container>>(HttpMethod.Get, "containers/json?all=true", null, json => [.. json.EnumerateArray().Select(Container)], cancellation);

    /// <summary>Lists all volumes.</summary>
    /// <exception cref="EnvironmentException">There was no complete answer.</exception>
    public Task<IReadOnlyList<ContainerVolume>> ListVolumesAsync(CancellationToken cancellation) => _api.RequestAsync<IReadOnlyList<ContainerVolume>>(HttpMethod.Get, "volumes", null,
        json => json.GetProperty("Volumes") is { ValueKind: JsonValueKind.Array } volumes ? [.. volumes.EnumerateArray().Select(Volume)] : [], cancellation);

    /// <summary>The process in which a container runs; null when it does not run.</summary>
    /// <exception cref="EnvironmentException">There was no answer, or there is no such container.</exception>
    public Task<int?> FindProcessAsync(string container, CancellationToken cancellation) =>
        _api.RequestAsync(HttpMethod.Get, $"{Path(container)}/json", null, json => json.GetProperty("State").GetProperty("Pid").GetInt32() is > 0 and var id ? id : (int?)null, cancellation);

    /// <summary>The value of a variable with which a container was created; null when it was created without.</summary>
    /// <exception cref="EnvironmentException">There was no answer, or there is no such container.</exception>
    public Task<string?> FindVariableAsync(string container, string name, CancellationToken cancellation) => _api.RequestAsync(HttpMethod.Get, $"{Path(container)}/json", null,
        json => json.GetProperty("Config").GetProperty("Env") is { ValueKind: JsonValueKind.Array } variables
            ? variables.EnumerateArray().Select(variable => variable.GetString()!).LastOrDefault(variable => variable.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..] : null, cancellation);

    /// <summary>Stops a container. One that does not run is left as it is.</summary>
    /// <param name="container">Name or id.</param>
    /// <param name="grace">How long it may take to end by itself; less than the time an answer may take.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="EnvironmentException">It was not stopped.</exception>
    public Task StopAsync(string container, TimeSpan grace, CancellationToken cancellation)
    {
        var seconds = (int)Math.Min(grace.TotalSeconds, Math.Max(1, _timeout.TotalSeconds - 2));
        return _api.DoAsync(HttpMethod.Post, string.Create(CultureInfo.InvariantCulture, $"{Path(container)}/stop?t={seconds}"), null, [HttpStatusCode.NotModified], cancellation);
    }

    /// <summary>Starts a container. One that runs is left as it is.</summary>
    /// <exception cref="EnvironmentException">It was not started.</exception>
    public Task StartAsync(string container, CancellationToken cancellation) =>
        _api.DoAsync(HttpMethod.Post, $"{Path(container)}/start", null, [HttpStatusCode.NotModified], cancellation);

    /// <summary>Runs a command inside a running container, as the user that the container runs as, and waits for its end.</summary>
    /// <exception cref="EnvironmentException">It could not be run.</exception>
    public async Task<int> RunAsync(string container, IReadOnlyList<string> command, CancellationToken cancellation)
    {
        var call = new JsonObject { ["Cmd"] = new JsonArray([.. command.Select(word => (JsonNode)word)]), ["AttachStdout"] = true, ["AttachStderr"] = true };
        var id = await _api.RequestAsync(HttpMethod.Post, $"{Path(container)}/exec", call.ToJsonString(), json => json.GetProperty("Id").GetString()!, cancellation);
        // The answer ends when the command does.
        await _api.DoAsync(HttpMethod.Post, $"exec/{id}/start", """{"Detach":false,"Tty":false}""", [], cancellation);
        return await _api.RequestAsync(HttpMethod.Get, $"exec/{id}/json", null, json => json.GetProperty("ExitCode").GetInt32(), cancellation);
    }

    /// <summary>Prepares a command in a running container, with its input and output attached.</summary>
    /// <returns>The id by which it is started.</returns>
    internal Task<string> CreateExecAsync(string container, JsonObject call, CancellationToken cancellation) =>
        _api.RequestAsync(HttpMethod.Post, $"{Path(container)}/exec", call.ToJsonString(),
            json => json.GetProperty("Id").GetString()!, cancellation);

    /// <summary>The exit code of such a command; null while it runs.</summary>
    internal Task<int?> FindExitCodeAsync(string exec, CancellationToken cancellation) =>
        _api.RequestAsync(HttpMethod.Get, $"exec/{exec}/json", null,
            json => json.GetProperty("Running").GetBoolean() ? (int?)null : json.GetProperty("ExitCode").GetInt32(),
            cancellation);

    /// <inheritdoc/>
    public void Dispose() => _api.Dispose();

    private static string Path(string container) => $"containers/{Uri.EscapeDataString(container)}";

    private static Container Container(JsonElement json)
    {
        var id = json.GetProperty("Id").GetString()!;
        var names = json.GetProperty("Names");
        return new Container
        {
            Id = id,
            Name = names.ValueKind == JsonValueKind.Array && names.GetArrayLength() > 0 ? names[0].GetString()!.TrimStart('/') : id,
            State = State(json.GetProperty("State").GetString()),
            Created = DateTimeOffset.FromUnixTimeSeconds(json.GetProperty("Created").GetInt64()),
            Image = Text(json, "Image") ?? "",
            Labels = json.TryGetProperty("Labels", out var labels) && labels.ValueKind == JsonValueKind.Object ? labels.EnumerateObject().ToDictionary(label => label.Name, label => label.Value.GetString() ?? "") : new Dictionary<string, string>(),
            Mounts = json.GetProperty("Mounts") is { ValueKind: JsonValueKind.Array } mounts ? [.. mounts.EnumerateArray().Where(mount => Text(mount, "Source") is { Length: > 0 }).Select(Mount)] : [],
        };
    }

    private static EnvironmentMount Mount(JsonElement json) =>
        new(Text(json, "Source")!, json.GetProperty("Destination").GetString()!, json.GetProperty("RW").GetBoolean(), Text(json, "Type") == "volume" ? Text(json, "Name") : null);

    private static ContainerVolume Volume(JsonElement json)
    {
        var options = json.TryGetProperty("Options", out var value) && value.ValueKind == JsonValueKind.Object ? value : default;
        var isBound = options.ValueKind == JsonValueKind.Object && Text(options, "o") is { } rules && rules.Split(',').Any(rule => rule is "bind" or "rbind");
        return new ContainerVolume(json.GetProperty("Name").GetString()!, json.GetProperty("Mountpoint").GetString()!, isBound ? Text(options, "device") : null);
    }

    /// <summary>The state that a word of the runtime stands for.</summary>
    internal static EnvironmentState State(string? word) => word switch
    {
        "created" or "configured" or "initialized" => EnvironmentState.Created,
        "running" or "restarting" or "stopping" => EnvironmentState.Running,
        "paused" => EnvironmentState.Paused,
        "exited" or "stopped" or "dead" or "removing" => EnvironmentState.Stopped,
        _ => EnvironmentState.Unknown,
    };

    private static string? Text(JsonElement json, string name) => json.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    // A proxy of the environment is for other machines.
    private SocketsHttpHandler Connections()
    {
        var connections = HttpConnections.Create(1, ConnectAsync);
        connections.UseProxy = false;
        return connections;
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(Socket), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private string? Explain(Exception error)
    {
        for (Exception? cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is not SocketException socket) continue;
            return socket.SocketErrorCode switch
            {
                SocketError.AccessDenied => $"{Socket}: permission denied. Run Holdfast as root, or add its user to the group of the socket, which gives that user the rights of root",
                SocketError.ConnectionRefused => $"{Socket}: no container runtime is listening; start it (Docker: systemctl start docker; Podman: systemctl start podman.socket)",
                _ when !new SystemPathResolver().Resolve(Socket).Exists => $"{Socket} does not exist; start the container runtime (Docker: systemctl start docker; Podman: systemctl start podman.socket), or correct 'socket'",
                _ => null,
            };
        }
        return null;
    }
}
