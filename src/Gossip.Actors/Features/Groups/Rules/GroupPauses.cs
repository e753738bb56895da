using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>An operator's decision to pause or to resume.</summary>
/// <param name="Run">A <see cref="WorkerSettings.Run"/>, or <see cref="GroupPauses.Everyone"/>.
/// </param>
/// <param name="Version">The highest wins. It is at least the time in Unix milliseconds.</param>
/// <param name="IsPaused">Wins between equal versions.</param>
internal sealed record PauseDecision(ulong Run, long Version, bool IsPaused);

/// <summary>The last decision for a whole group, and for single workers. Immutable.</summary>
/// <remarks>
/// A worker is named by the run of its node. A name or a key would pass the decision on to the next
/// instance in the same seat, which may belong to another deployment.
/// </remarks>
internal sealed record GroupPauses(ImmutableArray<PauseDecision> All)
{
    public const ulong Everyone = 0;

    /// <summary>
    /// They take 1.3 KiB of a status. The oldest for a single worker is dropped first, which that
    /// worker has long noted.
    /// </summary>
    public const int CountMax = 64;

    public static readonly GroupPauses None = new([]);

    public bool IsGroupPaused => Find(Everyone) is { IsPaused: true };

    public long Version => All.IsEmpty ? 0 : All.Max(decision => decision.Version);

    public PauseDecision? Find(ulong run) => All.FirstOrDefault(decision => decision.Run == run);

    /// <summary>Adds a decision that replaces all known ones, even if the clock is behind.
    /// </summary>
    public GroupPauses With(ulong run, bool isPaused, long unixMilliseconds) =>
        Merge(new([new(run, Math.Max(unixMilliseconds, Version + 1), isPaused)]));

    public GroupPauses Merge(GroupPauses other) => other.All.IsEmpty || Equals(other) ? this : new(
    [
        .. All.Concat(other.All)
            .OrderByDescending(one => (one.Run == Everyone, one.Version, one.IsPaused, one.Run))
            .DistinctBy(one => one.Run)
            .Take(CountMax),
    ]);

    public bool Equals(GroupPauses? other) => other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.Length;
}
