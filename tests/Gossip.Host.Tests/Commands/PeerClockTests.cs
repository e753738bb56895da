using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Doctor;
using Gossip.Host.Output;

namespace Gossip.Host.Tests.Commands;

/// <summary>How <c>gossip peers</c> and <c>gossip doctor</c> show the clocks of peers.</summary>
public sealed class PeerClockTests
{
    [Theory]
    [InlineData(null, "-", null)]
    [InlineData(-3L, "<5s", "ok")]
    [InlineData(30_000L, "+30s", "ok")]
    [InlineData(-300_000L, "-5min", "warning")]
    [InlineData(400 * 86_400_000L, "+400d", "warning")]
    public void An_offset_is_shown_and_a_large_one_is_a_warning(
        long? offset, string shown, string? level)
    {
        var peer = PeerShape.Of(
            new PeerView("did:key:z1", "b:1", "connected", 1, 1, 1, null) { ClockOffset = offset });

        Assert.Equal(shown, ClockText.OffsetOf(peer));
        Assert.Equal(
            level,
            PeerClockCheck.Judge([peer]).Select(f => ApiJson.NameOf(f.Level)).SingleOrDefault());
    }
}
