using System.Security.Cryptography;
using Google.Protobuf;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;
using Gossip.Adversary.Tls;
using Gossip.Tests.Hostile;
using AkkaAddress = Akka.Actor.Address;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Adversary.Connections;

/// <summary>
/// Somebody who connects to a node for the first time, with full control over every byte of it.
/// </summary>
internal sealed class Stranger : IAsyncDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly int _process = RandomNumberGenerator.GetInt32(1, ushort.MaxValue);

    private Stranger(TlsClient tls, Scene scene)
    {
        (Tls, Scene) = (tls, scene);
        Keys = new(_key);
    }

    public TlsClient Tls { get; }

    public Scene Scene { get; }

    public P256Signer Keys { get; }

    public Credentials Own => Credentials.Of(_key);

    public ECDsa Key => _key;

    /// <summary>Of this stranger in Akka.Remote: nobody can dial it.</summary>
    public AkkaAddress Address => RemoteAddress.Of(Keys.Self, "", _process);

    /// <summary>What the node has said so far.</summary>
    public Hearing Heard { get; } = new();

    public static Stranger In(Scene scene) => new(new(scene.Address), scene);

    /// <summary>Bytes on the bare connection.</summary>
    public Task SendRawAsync(params byte[][] parts) => Tls.Wire.SendAsync(Spell.Join(parts));

    /// <summary>The first half of the handshake; throws nothing when it is refused.</summary>
    public Task<bool> GreetAsync(Func<ClientHello, ClientHello>? with = null) =>
        Tls.GreetAsync(with is null ? Tls.Hello() : with(Tls.Hello()));

    /// <summary>As above, for attacks that come after it.</summary>
    /// <exception cref="TimeoutException">The node ended it too early for the attack.</exception>
    public async Task BeginAsync(Func<ClientHello, ClientHello>? with = null)
    {
        if (!await GreetAsync(with))
        {
            throw new TimeoutException("The node did not answer a good client hello.");
        }
    }

    /// <summary>The whole handshake, with these credentials or good ones.</summary>
    public async Task HandshakeAsync(
        Credentials? shown = null, Func<ClientHello, ClientHello>? with = null)
    {
        await BeginAsync(with);
        await Tls.AnswerAsync(shown ?? Own);
    }

    /// <summary>The handshake, and what comes before the first session: see the words below.
    /// </summary>
    public async Task AssociateAsync()
    {
        await HandshakeAsync();
        await Tls.SendAsync(Opening());
    }

    public Proto.Greeting Greeting() => new()
    {
        Nonce = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(16)),
        Process = (uint)_process,
    };

    /// <summary>The first three frames of an honest stranger, which need no answer.</summary>
    public byte[][] Steps() =>
    [
        Frame(Greeting().ToByteArray()),
        Frame([]),
        Frame(RemotePduWriter.Associate(Address, _process)),
    ];

    public byte[] Opening() => Spell.Join(Steps());

    public Proto.Hello Hello() => new()
    {
        Version = ProtocolLimits.ProtocolVersion,
        Network = ByteString.CopyFromUtf8("test"),
        Key = ByteString.CopyFrom(Keys.Self.Key),
        Instance = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)),
        Nonce = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(16)),
        FrameBytesMax = 1 << 20,
    };

    /// <summary>All that an honest stranger says until it has a session.</summary>
    public byte[] Introduction() => Spell.Join(Opening(), Envelope(), Frame(Hello()));

    /// <summary>Goes before the body of a session's message.</summary>
    public byte[] Envelope(string name = "Stranger") =>
        Frame(RemotePduWriter.Envelope(Heard.Session ?? Acceptor, Session, name));

    /// <summary>Where the node takes sessions.</summary>
    public string Acceptor => Scene.PathAt("/user/gossip/sessions/accept");

    /// <summary>The actor of this stranger that has the session.</summary>
    public string Session => RawSession.PathAt(Address, "stranger");

    public static byte[] Frame(Proto.Hello hello) =>
        Frame(new Proto.Frame { Hello = hello }.ToByteArray());

    public static byte[] Frame(GossipMessage message) => Frame(MessageCodec.Encode(message, null));

    public static byte[] Frame(byte[] body) => Spell.Vector(FrameReader.PrefixBytes, body);

    /// <summary>Everything up to a session's first message, which has this frame for its body.
    /// </summary>
    public async Task SayAsync(byte[] frame)
    {
        await AssociateAsync();
        await Tls.SendAsync(Envelope());
        await Tls.SendAsync(frame);
    }

    /// <summary>After the handshake: what an honest visitor would do.</summary>
    public async Task<Ending> VisitAsync()
    {
        await Tls.SendAsync(Opening());
        return await MeetAsync();
    }

    /// <summary>After the opening: hellos, and a ping.</summary>
    public async Task<Ending> MeetAsync()
    {
        await Tls.SendAsync(Spell.Join(Envelope(), Frame(Hello())));
        return await AnsweredAsync();
    }

    /// <summary>Hears the node's hello, and its answer to a ping.</summary>
    public async Task<Ending> AnsweredAsync()
    {
        await HearAsync(() => Heard.IsGreeted);
        await Tls.SendAsync(Spell.Join(Envelope(), Frame(new GossipMessage.Ping(7))));
        await HearAsync(() => Heard.IsAnswered);
        var ending = Heard.Ending(null);
        return ending with { Goodbye = Heard.IsAnswered ? GoodbyeCode.Leaving : ending.Goodbye };
    }

    /// <summary>Reads until this is so, or the node ends the connection.</summary>
    public async Task HearAsync(Func<bool> until)
    {
        while (!until() && await Tls.ReceiveAsync() is { } data)
        {
            Heard.Take(data);
        }
    }

    /// <summary>Reads until the node ends the connection.</summary>
    public async Task<Ending> EndAsync()
    {
        await HearAsync(() => false);
        return Heard.Ending(Tls.AlertCode);
    }

    public async ValueTask DisposeAsync()
    {
        await Tls.DisposeAsync();
        Keys.Dispose();
    }
}
