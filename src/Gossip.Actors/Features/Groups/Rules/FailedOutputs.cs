using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// What the failed attempts at one message have published. A handler that publishes something
/// else each time must not fill its topics for as long as it is retried.
/// </summary>
/// <param name="Ids">The hashes of the message ids, of the attempts on this worker.</param>
/// <param name="Attempts">The number of failed attempts that added to them.</param>
/// <param name="Digest">Lets the next worker recognize the output of the last attempt.</param>
internal sealed record FailedOutputs(ImmutableHashSet<UInt128> Ids, int Attempts, ulong Digest)
{
    public static readonly FailedOutputs None = new([], 0, 0);

    private const int AttemptsMax = 10;

    public bool IsAtLimit => Attempts >= AttemptsMax;

    /// <summary>The reason comes first, because a dead letter shortens a long error.</summary>
    public static string Explain(string error) =>
        $"The handler published new messages in {AttemptsMax} failed attempts, so it is not tried "
        + "again. Publish the same content in every attempt, publish after the steps that can "
        + $"fail, or use the inbox. The last failure was {error}";

    public FailedOutputs With(ImmutableHashSet<UInt128> published)
    {
        var digest = published.Aggregate(0UL, (all, id) => all ^ (ulong)id);
        var added = published.IsSubsetOf(Ids) || digest == Digest ? 0 : 1;
        return published.IsEmpty ? this : new(Ids.Union(published), Attempts + added, digest);
    }
}
