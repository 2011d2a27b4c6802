using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>Every route there is.</summary>
internal static class Routes
{
    /// <summary>Adds them.</summary>
    public static void Map(IEndpointRouteBuilder root, ApiContext parts, Action<IEndpointRouteBuilder, ApiContext> legacy)
    {
        var api = root.MapGroup("/api/v1");
        SessionApi.Map(api, parts);
        new StatusApi(parts).Map(api);
        new JobsApi(parts).Map(api);
        new RunsApi(parts).Map(api);
        new StoresApi(parts).Map(api);
        EnvironmentsApi.Map(api, parts);
        ClusterApi.Map(api, parts);
        new ConnectApi(parts).Map(root, api);
        new SearchApi(parts).Map(api);
        new FilesApi(parts).Map(api);
        new SnapshotsApi(parts).Map(api);
        new VersionsApi(parts).Map(api);
        new UploadsApi(parts).Map(api);
        new FindingsApi(parts).Map(api);
        new EventsApi(parts).Map(api);
        ReportsApi.Map(api, parts);
        new NotificationsApi(parts).Map(api);
        new LogsApi(parts).Map(api);
        new SettingsApi(parts).Map(api);
        new RecoveryApi(parts).Map(api);
        new ProtectionApi(parts).Map(api);
        DirectoriesApi.Map(api, parts.Services.Time);
        new UsersApi(parts).Map(api);
        new CommandsApi(parts).Map(api);
        SupportApi.Map(api, parts);
        legacy(root, parts);
        new HealthApi(parts).Map(root);
        DocumentApi.Map(root);
    }
}
