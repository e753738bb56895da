using System.Security.Cryptography;
using Google.Protobuf;
using Gossip.Actors.Network.Remoting;
using Gossip.Adversary.Tls;
using Gossip.Tests.Hostile;
using AkkaAddress = Akka.Actor.Address;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Adversary.Connections;

/// <summary>
/// What comes before a session, step by step: a greeting, a proof, an association, an envelope.
/// Each of them broken, or false.
/// </summary>
internal static class StepCases
{
    private static readonly string[] Steps = ["greeting", "proof", "association", "envelope"];

    private static readonly (string Name, byte[] Frame)[] Broken =
    [
        ("2 GiB long", [0x80, 0, 0, 0, 1, 2, 3]),
        ("one byte too long", [0, 0x10, 0, 1, 1, 2, 3]),
        ("HTTP", "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray()),
        ("noise", Stranger.Frame([0x0a, 0xff, 0x7f, .. RandomNumberGenerator.GetBytes(1000)])),
        ("field cut short", Stranger.Frame([0x0a, 0x7f, 1])),
        ("endless number", Stranger.Frame([8, .. Enumerable.Repeat((byte)0xff, 11)])),
        ("field zero", Stranger.Frame([2, 0])),
    ];

    public static IEnumerable<ConnectionCase> All =>
    [
        .. from step in Enumerable.Range(0, Steps.Length)
           from broken in Broken
           select Case($"{Steps[step]}: {broken.Name}", "a frame that is none",
               s => s.Tls.SendAsync(Spell.Join([.. s.Steps().Take(step), broken.Frame]))),
        .. from step in Enumerable.Range(0, Steps.Length)
           select Case($"{Steps[step]}: cut off", "ends its side in the middle", async s =>
           {
               await s.Tls.SendAsync(Spell.Join([.. s.Steps().Take(step), [0, 0, 0, 9, 1]]));
               s.Tls.Wire.EndSending();
           }),
        .. from step in Enumerable.Range(0, Steps.Length - 1)
           select ConnectionCase.Of(
               $"{Steps[step]}: none", "silence instead", Expectation.TooSlow, async s =>
               {
                   await s.HandshakeAsync();
                   await s.Tls.SendAsync(Spell.Join([.. s.Steps().Take(step)]));
               }),
        Greets("too long", g => g.Nonce = ByteString.CopyFrom(new byte[1200])),
        Greets("refuses", g => g.Refusal = ByteString.CopyFromUtf8("no\r\n\u001b[2Jthanks")),
        Greets("no port", g => g.ListenAddress = ByteString.CopyFromUtf8("example.org")),
        Greets("port 65536", g => g.ListenAddress = ByteString.CopyFromUtf8("example.org:65536")),
        Greets("a path for a host", g => g.ListenAddress = ByteString.CopyFromUtf8("a/b:80")),
        Greets("a user for a host", g => g.ListenAddress = ByteString.CopyFromUtf8("a@b:80")),
        Greets("a fragment for a host",
            g => g.ListenAddress = ByteString.CopyFromUtf8("a#1:80")),
        Greets("control characters",
            g => g.ListenAddress = ByteString.CopyFromUtf8("a\r\nb\0:80")),
        Greets("not in UTF-8", g => g.ListenAddress = ByteString.CopyFrom(
            [0xc3, 0x28, .. ":80"u8])),
        Associates("as an honest peer", s => s.Scene.HonestNode),
        Associates("as the node itself", s => s.Scene.Node),
        Associates("as another process", s => s.Address.WithPort(s.Address.Port!.Value ^ 1)),
        Associates("as another system", s => s.Address.WithSystem("other")),
        Associates("by another protocol", s => s.Address.WithProtocol("akka.gossip")),
        Case("association: heartbeat first", "without associating", s => s.Tls.SendAsync(
            Spell.Join([.. s.Steps().Take(2), Stranger.Frame(
                Protobuf.Field(2, Protobuf.Varint(1, 3)))]))),
        Case("association: message first", "without associating", s => s.Tls.SendAsync(
            Spell.Join([.. s.Steps().Take(2), s.Envelope(), Stranger.Frame(s.Hello())]))),
        Case("association: origin twice", "its own, and an honest peer's", s => s.Tls.SendAsync(
            Spell.Join([.. s.Steps().Take(2), Stranger.Frame(Spell.Join(
                RemotePduWriter.Associate(s.Address, 1),
                RemotePduWriter.Associate(s.Scene.HonestNode, 1)))]))),
        Proves("of zeros", _ => new byte[32]),
        Proves("the node's own", s => Proto.MembershipProof.Parser
            .ParseFrom(s.Heard.Opening[1].Span).Proof.ToByteArray()),
        Proves("with an empty secret", s => new Membership([], [], isOpen: false).Prove(
            new(s.Keys.Self, []), new(s.Scene.Self, []))),
    ];

    private static ConnectionCase Case(
        string name, string how, Func<Stranger, Task> attackAsync) =>
        ConnectionCase.Of(name, how, Expectation.NoSession, async s =>
        {
            await s.HandshakeAsync();
            await attackAsync(s);
        });

    /// <summary>One that cannot be taken, and then the rest of a good introduction.</summary>
    private static ConnectionCase Greets(string name, Action<Proto.Greeting> change) =>
        Case($"greeting: {name}", "which no node says", s =>
        {
            var greeting = s.Greeting();
            change(greeting);
            var address = greeting.ListenAddress.ToStringUtf8();
            var colon = address.LastIndexOf(':');
            var self = colon > 0 && ushort.TryParse(address.AsSpan(colon + 1), out var port)
                ? new AkkaAddress(
                    s.Address.Protocol,
                    s.Address.System,
                    $"{s.Address.Host}.{address[..colon]}",
                    port)
                : s.Address;
            return s.Tls.SendAsync(Spell.Join(
                Stranger.Frame(greeting.ToByteArray()),
                Stranger.Frame([]),
                Stranger.Frame(RemotePduWriter.Associate(self, 1)),
                Stranger.Frame(RemotePduWriter.Envelope(
                    s.Acceptor, RawSession.PathAt(self, "stranger"), "Stranger")),
                Stranger.Frame(s.Hello())));
        });

    private static ConnectionCase Associates(string name, Func<Stranger, AkkaAddress> origin) =>
        Case($"association: {name}", "an origin that it has not proven", s => s.Tls.SendAsync(
            Spell.Join(
            [
                .. s.Steps().Take(2),
                Stranger.Frame(RemotePduWriter.Associate(origin(s), 1)),
                s.Envelope(),
                Stranger.Frame(s.Hello()),
            ])));

    /// <summary>Not a member, so what only members may tell is dropped.</summary>
    private static ConnectionCase Proves(string name, Func<Stranger, byte[]> proof) =>
        new($"proof: {name}", "and a message for members alone", Expectation.Dropped(), async s =>
        {
            await s.HandshakeAsync();
            await s.Tls.SendAsync(s.Steps()[0]);
            await s.HearAsync(() => s.Heard.Opening.Count == 2);
            await s.Tls.SendAsync(Spell.Join(
                Stranger.Frame(new Proto.MembershipProof
                {
                    Proof = ByteString.CopyFrom(proof(s)),
                }.ToByteArray()),
                s.Steps()[2],
                Stranger.Frame(RemotePduWriter.Envelope(
                    s.Scene.PathAt("/system/cluster/core/daemon"), s.Session, "ID", [], 16))));
            return await s.MeetAsync();
        });
}
