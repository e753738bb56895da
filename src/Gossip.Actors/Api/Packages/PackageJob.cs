namespace Gossip.Actors.Api.Packages;

/// <summary>The part of a <see cref="Job"/> that a package decides.</summary>
/// <param name="Name">The kind of job, which begins with the package's prefix.</param>
/// <param name="Work">What the job does, to complete "It has failed to …".</param>
/// <param name="Run">Does the work, until it is done or the token is canceled.</param>
internal sealed record PackageJob(string Name, string Work, Func<CancellationToken, Task> Run)
{
    public string? Topic { get; init; }

    public TimeSpan FirstDelay { get; init; }

    public TimeSpan? Interval { get; init; }

    public bool HasLongPasses { get; init; }

    public TimeSpan? RetryDelay { get; init; }

    public Func<bool>? HasRecovered { get; init; }

    public Action<Exception>? LogFailure { get; init; }

    public Func<Task>? Finish { get; init; }
}
