using System.Text.Json.Serialization;

namespace Holdfast.Contracts.Commands;

/// <summary>Values of the member <c>type</c>, by which rows are told apart.</summary>
public static class RowTypes
{
    /// <summary>A <see cref="RunRow"/>.</summary>
    public const string Run = "run";

    /// <summary>An <see cref="OperationRow"/>.</summary>
    public const string Operation = "operation";

    /// <summary>An <see cref="EstimateRow"/>.</summary>
    public const string Estimate = "estimate";

    /// <summary>A <see cref="FindingRow"/>.</summary>
    public const string Finding = "finding";

    /// <summary>A <see cref="CheckRow"/>.</summary>
    public const string Check = "check";

    /// <summary>A <see cref="StatusRow"/>.</summary>
    public const string Status = "status";

    /// <summary>A <see cref="DecisionRow"/>.</summary>
    public const string Decision = "decision";

    /// <summary>An <see cref="EntryRow"/>.</summary>
    public const string Entry = "entry";

    /// <summary>A <see cref="SnapshotRow"/>.</summary>
    public const string Snapshot = "snapshot";

    /// <summary>A <see cref="DifferenceRow"/>.</summary>
    public const string Difference = "difference";

    /// <summary>A <see cref="CopyRow"/>.</summary>
    public const string Copy = "copy";

    /// <summary>A <see cref="ReportRow"/>.</summary>
    public const string Report = "report";

    /// <summary>A <see cref="UserRow"/>.</summary>
    public const string User = "user";

    /// <summary>An <see cref="ImportedUserRow"/>.</summary>
    public const string ImportedUser = "imported_user";

    /// <summary>A <see cref="UsageRow"/>.</summary>
    public const string Usage = "usage";

    /// <summary>A <see cref="TokenRow"/>.</summary>
    public const string Token = "token";

    /// <summary>A <see cref="SignInRow"/>.</summary>
    public const string SignIn = "sign_in";

    /// <summary>A <see cref="ClusterRow"/>.</summary>
    public const string Cluster = "cluster";

    /// <summary>A <see cref="ClusterForgetRow"/>.</summary>
    public const string ClusterForget = "cluster_forget";

    /// <summary>An <see cref="EnvironmentsRow"/>.</summary>
    public const string Environments = "environments";

    /// <summary>A <see cref="TakeOverRow"/>.</summary>
    public const string TakeOver = "take_over";

    /// <summary>A <see cref="JoinTokenRow"/>.</summary>
    public const string JoinToken = "join_token";

    /// <summary>A <see cref="SetupRow"/>.</summary>
    public const string Setup = "setup";

    /// <summary>An <see cref="Events.EventRecord"/>.</summary>
    public const string Event = "event";
}

/// <summary>How rows are written as JSON: names in snake case, what is null left out.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RunRow))]
[JsonSerializable(typeof(OperationRow))]
[JsonSerializable(typeof(EstimateRow))]
[JsonSerializable(typeof(FindingRow))]
[JsonSerializable(typeof(CheckRow))]
[JsonSerializable(typeof(StatusRow))]
[JsonSerializable(typeof(DecisionRow))]
[JsonSerializable(typeof(CopyRow))]
[JsonSerializable(typeof(EntryRow))]
[JsonSerializable(typeof(SnapshotRow))]
[JsonSerializable(typeof(DifferenceRow))]
[JsonSerializable(typeof(LogRow))]
[JsonSerializable(typeof(ReportRow))]
[JsonSerializable(typeof(ProgressRow))]
[JsonSerializable(typeof(UserRow))]
[JsonSerializable(typeof(ImportedUserRow))]
[JsonSerializable(typeof(UsageRow))]
[JsonSerializable(typeof(TokenRow))]
[JsonSerializable(typeof(JoinTokenRow))]
[JsonSerializable(typeof(SetupRow))]
[JsonSerializable(typeof(SignInRow))]
[JsonSerializable(typeof(TakeOverRow))]
[JsonSerializable(typeof(ClusterRow))]
[JsonSerializable(typeof(ClusterForgetRow))]
[JsonSerializable(typeof(EnvironmentsRow))]
public sealed partial class RowJson : JsonSerializerContext;
