namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>What one side shows to the other when the exchange is over.</summary>
internal abstract record ReconciliationOutcome
{
    private ReconciliationOutcome()
    {
    }

    /// <summary>The differences are known: this side shows those.</summary>
    /// <param name="OnlyHere">Own elements that the other side lacks, in no order.</param>
    public sealed record Found(IReadOnlyList<UInt128> OnlyHere) : ReconciliationOutcome
    {
        /// <summary>
        /// The other side's elements that this one lacks, in no order; empty if the method tells
        /// each side its own alone.
        /// </summary>
        public IReadOnlyList<UInt128> OnlyThere { get; init; } = [];
    }

    /// <summary>This side shows everything.</summary>
    /// <param name="Estimate">About how many elements differ; 0 if nothing is known.</param>
    /// <param name="Reason">Why the method ended without the differences.</param>
    public sealed record TooDifferent(long Estimate, GiveUpReason Reason) : ReconciliationOutcome;
}
