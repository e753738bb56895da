using System.Text;
using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Adversary.Connections;

/// <summary>
/// What a node says on a connection: a greeting, a proof, messages of Akka.Remote, and behind each
/// message of a session its body.
/// </summary>
internal sealed class Hearing
{
    /// <summary>More than a node takes; only for what it says.</summary>
    private static readonly GossipLimitOptions Sizes = new() { FrameBytesMax = 8 << 20 };

    private readonly FrameReader _frames = new(Sizes.FrameBytesMax);
    private readonly List<ReadOnlyMemory<byte>> _opening = [];
    private GoodbyeCode? _goodbye;
    private bool _isBody;
    private int _bytes;

    /// <summary>Its greeting and its proof, as far as they came.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Opening => _opening;

    /// <summary>The actor that has the session; null before it said anything.</summary>
    public string? Session { get; private set; }

    /// <summary>A session said hello.</summary>
    public bool IsGreeted { get; private set; }

    /// <summary>It answered a ping, which it does only in a session.</summary>
    public bool IsAnswered { get; private set; }

    public void Take(byte[] data)
    {
        _bytes += data.Length;
        using var stream = new MemoryStream(data);
        while (stream.Read(_frames.Buffer.Span) is > 0 and var bytes)
        {
            if (_frames.Advance(bytes) is { } frame)
            {
                Take(frame.AsMemory());
            }
        }
    }

    public Ending Ending(int? alert) => new(_bytes, IsGreeted, _goodbye, alert);

    private void Take(ReadOnlyMemory<byte> frame)
    {
        if (_opening.Count < 2)
        {
            _opening.Add(frame);
        }
        else if (_isBody)
        {
            _isBody = false;
            Read(MessageCodec.Decode(frame, null, Sizes));
        }
        else if (RemotePdu.Read(frame) is { IsSessionMessage: true } pdu)
        {
            (_isBody, Session) = (true, Encoding.UTF8.GetString(pdu.Sender.Span));
        }
    }

    private void Read(DecodeResult read)
    {
        IsGreeted |= read is DecodeResult.Read(GossipMessage.Hello, _);
        IsAnswered |= read is DecodeResult.Read(GossipMessage.Pong, _);
        _goodbye = read is DecodeResult.Read(GossipMessage.Goodbye(var code, _), _)
            ? code
            : _goodbye;
    }
}
