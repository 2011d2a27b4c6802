namespace Holdfast.Contracts.Api;

/// <content>Status and jobs.</content>
public sealed partial class HoldfastClient
{
    /// <summary>Status of all jobs and stores.</summary>
    public Task<Overview> StatusAsync(CancellationToken cancellation) => GetAsync("api/v1/status", ApiJson.Default.Overview, cancellation);

    /// <summary>Totals of the runs of each of the last days, oldest first.</summary>
    /// <param name="days">How many days, 1 to 366; null for 30.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<Listing<DayRow>> DaysAsync(int? days, CancellationToken cancellation) => GetAsync(Query("api/v1/stats", ("days", days is { } some ? Part(some) : null)), ApiJson.Default.ListingDayRow, cancellation);

    /// <summary>All jobs.</summary>
    public Task<Listing<JobDetail>> JobsAsync(CancellationToken cancellation) => GetAsync("api/v1/jobs", ApiJson.Default.ListingJobDetail, cancellation);

    /// <summary>One job.</summary>
    public Task<JobDetail> JobAsync(string job, CancellationToken cancellation) => GetAsync($"api/v1/jobs/{Part(job)}", ApiJson.Default.JobDetail, cancellation);

    /// <summary>Starts a stopped or paused job.</summary>
    public Task<JobDetail> StartJobAsync(string job, CancellationToken cancellation) => PostAsync($"api/v1/jobs/{Part(job)}/start", ApiJson.Default.JobDetail, cancellation);

    /// <summary>Stops the current run and disables the job until it is started.</summary>
    public Task<JobDetail> StopJobAsync(string job, CancellationToken cancellation) => PostAsync($"api/v1/jobs/{Part(job)}/stop", ApiJson.Default.JobDetail, cancellation);

    /// <summary>Pauses a job; a current run finishes.</summary>
    public Task<JobDetail> PauseJobAsync(string job, CancellationToken cancellation) => PostAsync($"api/v1/jobs/{Part(job)}/pause", ApiJson.Default.JobDetail, cancellation);

    /// <summary>Pauses a job until a given time; a current run finishes.</summary>
    public Task<JobDetail> PauseJobAsync(string job, DateTimeOffset until, CancellationToken cancellation) =>
        PostAsync(Query($"api/v1/jobs/{Part(job)}/pause", ("until", Time(until))), ApiJson.Default.JobDetail, cancellation);

    /// <summary>Resumes a paused job.</summary>
    public Task<JobDetail> ResumeJobAsync(string job, CancellationToken cancellation) => PostAsync($"api/v1/jobs/{Part(job)}/resume", ApiJson.Default.JobDetail, cancellation);

    /// <summary>Runs a job now.</summary>
    public Task<RunAccepted> RunJobAsync(string job, CancellationToken cancellation) => PostAsync($"api/v1/jobs/{Part(job)}/run", ApiJson.Default.RunAccepted, cancellation);

    /// <summary>Plans a run of the job without making changes.</summary>
    public Task<RunAccepted> PlanJobAsync(string job, CancellationToken cancellation) => PostAsync($"api/v1/jobs/{Part(job)}/plan", ApiJson.Default.RunAccepted, cancellation);
}
