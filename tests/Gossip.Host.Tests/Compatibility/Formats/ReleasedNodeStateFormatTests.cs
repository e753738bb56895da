using Gossip.Actors.Node.Frame.Reports;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Clocks;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins what a node keeps about its peers and its clock for its next run.</summary>
public sealed class ReleasedNodeStateFormatTests() : ReleasedFormat("node-state")
{
    private const string Doubt = "clock doubt";
    private const long Time = 2_208_988_800_000;

    private static readonly Did Peer =
        Did.Parse("did:key:zDnaerDaTF5BXEavCrfRZEk316dpbLsfPDZ3WJ5hRTPFU2169");

    private protected override Task<RecordedMessage[]> WriteSamplesAsync()
    {
        var doubt = new ClockDoubt(SeenAt: Time, SettledFor: 300)
        {
            BeforeJump = -4000,
            Agreed = 5000,
            Votes = [(Peer, 6000, true), (Peer, -7000, false)],
        };
        var peer = new RememberedPeer(Peer)
        {
            Name = "Hall 2",
            Address = "192.0.2.1:7700",
            DialedAddress = "192.0.2.2:7700",
            LastSeen = Time,
        };
        var history = PeerHistoryFormat.Write(
        [
            peer,
            peer with { IsMember = true },
            peer with { IsRemoved = true },
            peer with { IsReplaced = true },
        ]);
        return Task.FromResult<RecordedMessage[]>(
        [
            new() { Name = Doubt, Text = doubt.Format() },
            new() { Name = "peer history", Text = history },
        ]);
    }

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(
        RecordedMessage recorded) => Task.FromResult(recorded with
        {
            Text = recorded.Name == Doubt
                ? ClockDoubt.Parse(recorded.Text)?.Format()
                : PeerHistoryFormat.Write(PeerHistoryFormat.Read(recorded.Text!)),
        });
}
