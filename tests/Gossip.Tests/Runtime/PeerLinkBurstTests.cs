using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;

namespace Gossip.Tests.Runtime;

/// <summary>A peer that takes much is waited for longer; one that takes little is not.</summary>
public sealed class PeerLinkBurstTests
{
    private const int Mebibyte = 1024 * 1024;

    private static readonly SessionMessage Push = new("Announcement", new byte[Mebibyte]);

    private readonly PeerLink _link;

    public PeerLinkBurstTests()
    {
        using var key = P256Signer.Generate();
        _link = new(new(1), key.Self, "", ActorRefs.Nobody, new GossipLimitOptions());
    }

    [Theory]
    [InlineData(0, 0, 4)]
    [InlineData(10, 0, 14)]
    [InlineData(100, 0, 36)]
    [InlineData(100, 1, 7)]
    public void Own_entries_are_queued_beyond_the_limit_by_what_the_peer_took_of_late(
        int taken, int secondsEach, int queued)
    {
        Take(taken, TimeSpan.FromSeconds(secondsEach));

        Assert.Equal(queued, Fill(SendPriority.Own));
        Assert.Equal(4 * Mebibyte, _link.QueueBytes);
    }

    [Fact]
    public void Relayed_entries_get_no_more_room()
    {
        Take(100, TimeSpan.Zero);

        Assert.Equal(2, Fill(SendPriority.Relayed));
    }

    [Fact]
    public void A_window_that_is_granted_for_nothing_sent_earns_no_room()
    {
        _link.Extend(BitConverter.GetBytes(20L * Mebibyte), default);

        Assert.Equal(4, Fill(SendPriority.Own));
    }

    private void Take(int pushes, TimeSpan each)
    {
        for (var i = 0; i < pushes; i++)
        {
            _link.Send(Push, SendPriority.Own);
            _link.Extend(BitConverter.GetBytes((long)Signal.Frame.CostOf(Push.Body)), i * each);
        }
    }

    /// <summary>Pushes until one is dropped; returns how many wait for the window.</summary>
    private int Fill(SendPriority priority)
    {
        var queued = 0;
        while (_link.Send(Push, priority))
        {
            queued += _link.IsStalled ? 1 : 0;
        }

        return queued;
    }
}
