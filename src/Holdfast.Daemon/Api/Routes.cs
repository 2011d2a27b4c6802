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
        StatusApi.Map(api, parts);
        JobsApi.Map(api, parts);
        RunsApi.Map(api, parts);
        StoresApi.Map(api, parts);
        EnvironmentsApi.Map(api, parts);
        ClusterApi.Map(api, parts);
        ConnectApi.Map(root, api, parts);
        FilesApi.Map(api, parts);
        SnapshotsApi.Map(api, parts);
        UploadsApi.Map(api, parts);
        FindingsApi.Map(api, parts);
        EventsApi.Map(api, parts);
        ReportsApi.Map(api, parts);
        NotificationsApi.Map(api, parts);
        LogsApi.Map(api, parts);
        SettingsApi.Map(api, parts);
        DirectoriesApi.Map(api, parts.Services.Time);
        UsersApi.Map(api, parts);
        CommandsApi.Map(api, parts);
        SupportApi.Map(api, parts);
        legacy(root, parts);
        HealthApi.Map(root, parts);
        DocumentApi.Map(root);
    }
}
