using Gossip.Actors.Trust;

namespace Gossip.Actors;

/// <summary>Attestations by this node, and trust scores.</summary>
public sealed partial class GossipNode
{
    /// <summary>Source of trust scores, from any viewpoint; also signals changes.</summary>
    /// <exception cref="GossipException">trust-off, trust-not-carried.</exception>
    public ITrustSource Trust => _features.Trust.Source;

    /// <summary>
    /// Publishes a signed attestation of how far this node trusts another: 1 is fully. It replaces
    /// the previous one; an unchanged one is not published again. Joins
    /// <see cref="SystemTopic.Trust"/> if it is not carried yet. Counts in this node's scores when
    /// the task completes.
    /// </summary>
    /// <exception cref="GossipException">
    /// attestation-weight, attestation-of-self, attestation-note, trust-off, store-…, stopped.
    /// </exception>
    public Task<TrustEdge> AttestAsync(
        Did subject, double weight, string note, CancellationToken stop = default) =>
        TrustWeight.TryOf(weight, out var exact) && !exact.IsWithdrawn
            ? _features.Trust.SayAsync(subject, exact, note, stop).AbandonOn(stop)
            : throw new GossipException(
                "attestation-weight",
                FormattableString.Invariant(
                    $"A weight must be from 0.000001 to 1, in steps of 0.000001, not {weight}. ")
                + "To withdraw an attestation, use RevokeAttestationAsync or gossip trust remove.");

    /// <summary>Withdraws this node's attestation of another.</summary>
    /// <exception cref="GossipException">
    /// attestation-unknown, attestation-of-self, trust-off, store-…, stopped.
    /// </exception>
    public Task<TrustEdge> RevokeAttestationAsync(Did subject, CancellationToken stop = default) =>
        _features.Trust.SayAsync(subject, TrustWeight.Withdrawn, "", stop).AbandonOn(stop);

    /// <summary>Returns how far a viewpoint trusts a subject, with the edges used.</summary>
    /// <exception cref="GossipException">trust-off, trust-not-carried, stopped.</exception>
    public ValueTask<TrustScore> TrustOfAsync(
        Did viewpoint, Did subject, CancellationToken stop = default) =>
        Trust.ScoreAsync(viewpoint, subject, stop);
}
