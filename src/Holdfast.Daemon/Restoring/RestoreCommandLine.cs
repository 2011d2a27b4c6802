using System.Globalization;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Writes a restore as the command that repeats it.</summary>
internal static class RestoreCommandLine
{
    /// <param name="request">The restore.</param>
    /// <param name="from">The store that is read.</param>
    /// <param name="to">The store or directory that is restored to.</param>
    public static string Of(RestoreRequest request, IStore from, StoreFacts to)
    {
        var path = request is { IsWhole: true, Top.IsRoot: false } ? $"{request.Path}/." : request.Path.ToString();
        List<string> words =
            request.IsOfBackup ? [path, "--to", to.Name]
            : request.KeepsPath ? [$"{to.Name}:{request.Outside(request.Path)}", "--from", from.Facts.Name]
            : [$"{from.Facts.Name}:{path}", "--to", to.Name];
        if (request.Snapshot is { } snapshot && snapshot.StoreUuid == from.Facts.Uuid)
            words.AddRange("--at", snapshot.Number.ToString(CultureInfo.InvariantCulture));
        else if (request.At is { } at)
            words.AddRange("--at", at.ToString("yyyy-MM-dd'T'HH:mm:sszzz", CultureInfo.InvariantCulture));
        else if (request.IsOfBackup)
            words.Add("--everything");
        if (request.Force)
            words.Add(request.IsExact ? "--exact" : "--force");
        if (request.Updates)
            words.Add("--update");
        if (request.TrustsBackup)
            words.Add("--trust-backup");
        if (request.NumericOwners)
            words.Add("--numeric-owners");
        var backup = request.IsOfBackup ? $"{request.BackupArguments} " : "";
        return $"holdfast restore {backup}{string.Join(' ', words.Select(word => ShellWord.Of(word)))}";
    }
}
