using Google.Protobuf;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Wire;
using Gossip.Tests;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Stands in for a node of release 0.5.0 by replaying its hello.</summary>
internal sealed class RecordedPeer : IDisposable
{
    public RecordedPeer() => Transport = RawSession.CreateTransport(Keys);

    public P256Signer Keys { get; } = P256Signer.Generate();

    public Did Did => Keys.Self;

    public TcpTransport Transport { get; }

    public static string PathOf(string recording) =>
        Path.Combine(SourceTree.Root, "tests/Gossip.Host.Tests/Upgrade/Recorded", recording);

    public static byte[] Read(string recording) =>
        Convert.FromHexString(File.ReadAllText(PathOf(recording)).Trim());

    /// <summary>Sends the hello, and returns what the node says up to its verdict.</summary>
    public async Task<List<GossipMessage>> ReplayAsync(RawSession session)
    {
        // The key must be that of the connection, and each test class has its own network.
        var frame = Proto.Frame.Parser.ParseFrom(Read("cf43580c-hello.hex"));
        frame.Hello.Key = ByteString.CopyFrom(Did.Key);
        frame.Hello.Network = ByteString.CopyFromUtf8(RigDefaults.Network);
        await session.SendAsync([frame.ToByteArray()], default);

        var heard = new List<GossipMessage>();
        while (heard is not [.., GossipMessage.Goodbye or GossipMessage.Hello]
            && await session.ReceiveAsync(default) is { } answer)
        {
            var read = MessageCodec.Decode(answer, null, new Actors.GossipLimitOptions());
            heard.Add(Assert.IsType<DecodeResult.Read>(read).Message);
        }

        return heard;
    }

    public void Dispose() => Keys.Dispose();
}
