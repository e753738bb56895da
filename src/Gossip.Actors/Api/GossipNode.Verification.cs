using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors.Features.Verification;

namespace Gossip.Actors;

/// <summary>Verification of what is stored.</summary>
public sealed partial class GossipNode
{
    /// <summary>Unlike the store that the node was given, it also has the memory topics.</summary>
    internal IEntryStore RoutedStore => _node.StoreAccess.Store;

    /// <summary>One verification runs at a time, since it takes all cores.</summary>
    private readonly SemaphoreSlim _verifying = new(1);

    /// <summary>
    /// Compares with peers, then reads all entries of a topic, or of all, back from the store and
    /// checks their hashes, signatures and order. Reports on each topic several times while it is
    /// read; the last report is complete.
    /// </summary>
    /// <param name="topic">A topic that this node carries; null: all.</param>
    /// <param name="peer">The peer to compare with; null: all that are connected.</param>
    /// <param name="stop">Ends the verification.</param>
    /// <exception cref="GossipException">topic-unknown, peer-unknown, store-…, stopped.</exception>
    public async IAsyncEnumerable<TopicVerification> VerifyAsync(
        TopicName? topic, Did? peer, [EnumeratorCancellation] CancellationToken stop = default)
    {
        TopicRef[] topics = topic is { } name ? [new(IdOf(name), name)] : [.. _node.Topics.All];
        await _verifying.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            if (_node.Frame.Files.CheckAll() is { } fault)
            {
                // Reads through an open handle would find a removed file intact.
                throw new GossipException("store-io", fault);
            }

            var rounds = await SyncAsync(peer, stop).ConfigureAwait(false);
            var expectsPeers = PeerExpectations.ExpectsComparison;
            foreach (var one in topics)
            {
                var peers = PeersOf(one.Id, rounds);
                var verifier = new TopicVerifier(
                    _node.Context, _node.StoreAccess, _node.Outputs.Facts,
                    _node.Setup.Resources.Signer, one);
                await foreach (var found in verifier.RunAsync(stop).ConfigureAwait(false))
                {
                    yield return found with { Peers = peers, ExpectsPeers = expectsPeers };
                }
            }
        }
        finally
        {
            _verifying.Release();
        }
    }

    /// <summary>A round says nothing of topics that the peer does not carry.</summary>
    private ImmutableArray<VerifiedPeer> PeersOf(TopicId topic, ImmutableArray<SyncResult> rounds)
    {
        var carriers = (_node.Outputs.Status.Latest<StatusView.Topic>(topic)?.Lags ?? [])
            .Select(lag => lag.Did).ToHashSet();
        return
        [
            .. from round in rounds
               where carriers.Contains(round.Did)
               orderby round.Did
               select new VerifiedPeer(round.Did, round.IsEqual, round.Outcome),
        ];
    }
}
