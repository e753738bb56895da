using Gossip.Actors.Features.SharedDatabase.Tunnels;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins the packets of a link through the database.</summary>
public sealed class ReleasedLinkFormatTests() : ReleasedFormat("links")
{
    private protected override Task<RecordedMessage[]> WriteSamplesAsync() =>
        Task.FromResult<RecordedMessage[]>(
        [
            .. from kind in Enum.GetValues<TunnelPacketKind>()
               let packet = new TunnelPacket(kind, Sender: -2, Tunnel: 300)
               {
                   Number = 17,
                   Consumed = 70_000,
                   Data = kind == TunnelPacketKind.Data ? "apple"u8.ToArray() : [],
               }
               select RecordedMessage.Of(packet.Encode()) with { Name = $"{kind}" },
        ]);

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded)
    {
        var packet = Assert.NotNull(TunnelPacket.Decode(recorded.GetData()));
        return Task.FromResult(RecordedMessage.Of(packet.Encode()));
    }
}
