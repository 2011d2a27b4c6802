using Holdfast.Contracts.Commands;

namespace Holdfast.Contracts.Api;

/// <summary>Filter for runs.</summary>
public sealed record RunChoice
{
    /// <summary>Only those of a job; null for all.</summary>
    public string? Job { get; init; }

    /// <summary>Only those in a state, such as <c>failed</c>; null for any.</summary>
    public string? State { get; init; }

    /// <summary>Only those that copied from or to a store; null for all.</summary>
    public string? Store { get; init; }

    /// <summary>Only those that completed and copied files, or found some deleted.</summary>
    public bool Changed { get; init; }
}

/// <content>Runs.</content>
public sealed partial class HoldfastClient
{
    /// <summary>Runs, newest first.</summary>
    /// <param name="job">Only those of a job; null for all.</param>
    /// <param name="state">Only those in a state, such as <c>failed</c>; null for any.</param>
    /// <param name="page">The page.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<Listing<RunRow>> RunsAsync(string? job, string? state, Page page, CancellationToken cancellation) =>
        RunsAsync(new RunChoice { Job = job, State = state }, page, cancellation);

    /// <summary>Runs, newest first.</summary>
    public Task<Listing<RunRow>> RunsAsync(RunChoice choice, Page page, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(choice);
        return GetAsync(Listed("api/v1/runs", page, ("job", choice.Job), ("state", choice.State), ("store", choice.Store), ("changed", choice.Changed ? "true" : null)), ApiJson.Default.ListingRunRow, cancellation);
    }

    /// <summary>One run.</summary>
    public Task<RunDetail> RunAsync(string id, CancellationToken cancellation) => GetAsync($"api/v1/runs/{Part(id)}", ApiJson.Default.RunDetail, cancellation);

    /// <summary>Estimates a pending plan: duration, requests, bytes and costs.</summary>
    public Task<EstimateRow> EstimateAsync(string id, CancellationToken cancellation) => GetAsync($"api/v1/runs/{Part(id)}/estimate", ApiJson.Default.EstimateRow, cancellation);

    /// <summary>Operations of a run, in the order of its plan.</summary>
    /// <param name="id">The run.</param>
    /// <param name="search">Text in the name; null for any.</param>
    /// <param name="outcome">Only operations with this result, such as <c>failed</c>; null for any.</param>
    /// <param name="kind">Only operations of a kind, such as <c>replace</c>; null for any.</param>
    /// <param name="page">The page.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<Listing<OperationRow>> OperationsAsync(string id, string? search, string? outcome, string? kind, Page page, CancellationToken cancellation) =>
        GetAsync(Listed($"api/v1/runs/{Part(id)}/operations", page, ("q", search), ("outcome", outcome), ("kind", kind)), ApiJson.Default.ListingOperationRow, cancellation);

    /// <summary>Log lines of a run.</summary>
    public Task<Listing<LogRow>> RunLogAsync(string id, Page page, CancellationToken cancellation) => GetAsync(Listed($"api/v1/runs/{Part(id)}/log", page), ApiJson.Default.ListingLogRow, cancellation);

    /// <summary>Approves a run that needs approval, and applies exactly its plan.</summary>
    public Task<RunAccepted> ApproveAsync(string id, Approval approval, CancellationToken cancellation) =>
        PostAsync($"api/v1/runs/{Part(id)}/approve", approval, ApiJson.Default.Approval, ApiJson.Default.RunAccepted, cancellation);

    /// <summary>Undoes a run.</summary>
    public Task<RestoreAnswer> RestoreRunAsync(string id, RunRestore how, CancellationToken cancellation) =>
        PostAsync($"api/v1/runs/{Part(id)}/restore", how, ApiJson.Default.RunRestore, ApiJson.Default.RestoreAnswer, cancellation);
}
