using System.Text;
using Gossip.Actors.Network.Remoting;
using Gossip.Adversary.Tls;
using Gossip.Tests.Hostile;

namespace Gossip.Adversary.Connections;

/// <summary>
/// Messages of Akka.Remote that a stranger may not tell, or not like that: to whom, from whom, made
/// by which serializer. Most are dropped, and a session begins all the same.
/// </summary>
internal static class EnvelopeCases
{
    private const ulong First = 0;
    private const int Sessions = 200;

    /// <summary>More than a node holds of one connection before somebody has read it.</summary>
    private const int Bodies = 12;
    private const int BodyBytes = 500_000;

    private static readonly byte[] Body = Stranger.Frame([0xfa, 1, 1, 7]);
    private static readonly byte[] Placeholder =
        new byte[SessionMessageSerializer.PlaceholderBytes];

    public static IEnumerable<ConnectionCase> All =>
    [
        To("the node's actors", "/user/gossip"),
        To("a topic", "/user/gossip/topics/news"),
        To("all sessions", "/user/gossip/sessions"),
        To("all sessions, with a slash", "/user/gossip/sessions/"),
        To("a topic, through the sessions", "/user/gossip/sessions/../topics/news"),
        To("the system, through the sessions", "/user/gossip/sessions/accept/../../../../system"),
        To("all actors, through the sessions", "/user/gossip/sessions/..#7"),
        To("an actor of a session", "/user/gossip/sessions/accept/child"),
        To("the cluster", "/system/cluster/core/daemon"),
        To("the daemon for deployments", "/remote"),
        To("nobody", ""),
        Dropped("to another node", "a session of the honest peer", s => Told(
            Scene.PathAt(s.Scene.HonestNode, "/user/gossip/sessions/accept"), s.Session)),
        Dropped("from an honest peer", "a sender that it is not", s => Told(
            s.Acceptor, Scene.PathAt(s.Scene.HonestNode, "/user/gossip/sessions/1"))),
        Dropped("from the node itself", "a sender that it is not", s => Told(
            s.Acceptor, s.Scene.PathAt("/user/gossip/topics/news"))),
        Dropped("from nowhere", "a path without an address", s => Told(
            s.Acceptor, "akka://gossip/user/gossip/topics/news")),
        Dropped("from nobody", "an empty sender", s => Told(s.Acceptor, "")),
        .. new[] { -5, 1, 2, 3, 4, 5, 6, 16, 22, 9999 }.Select(id => Dropped(
            $"serializer {id}", "whose messages no session reads", s => Stranger.Frame(
                RemotePduWriter.Envelope(s.Acceptor, s.Session, "ID", [1], id)))),
        Dropped("to be acknowledged", "a sequence number", s => Spell.Join(
            Stranger.Frame(RemotePduWriter.Envelope(
                s.Acceptor, s.Session, "Stranger", sequence: First)),
            Body)),
        Dropped("with an acknowledgement", "of what was never sent", s => Spell.Join(
            Pdu(s, more: Protobuf.Field(1, Protobuf.Fixed64(1, 5))), Body)),
        Dropped("with an empty acknowledgement", "of nothing", s => Spell.Join(
            Pdu(s, more: Protobuf.Field(1)), Body)),
        Dropped("nothing but an acknowledgement", "of what was never sent", _ =>
            Stranger.Frame(Protobuf.Field(1, Protobuf.Field(1, Protobuf.Fixed64(1, 5))))),
        Dropped("second association", "as an honest peer", s =>
            Stranger.Frame(RemotePduWriter.Associate(s.Scene.HonestNode, 1))),
        Dropped("to all sessions of others", "by their names", s => Spell.Join(
            [
                .. Enumerable.Range(1, Sessions).Select(number => Told(
                    s.Scene.PathAt($"/user/gossip/sessions/{number}-{s.Scene.Honest.Tail}"),
                    s.Session)),
            ]), "refused.identity-wrong"),
        Oddly("to no session", "6 MB for actors that do not exist", s => Spell.Join(
            [.. Enumerable.Range(1, Bodies).SelectMany(number => new[]
            {
                Pdu(s, s.Scene.PathAt($"/user/gossip/sessions/none-{number}")),
                Stranger.Frame(new byte[BodyBytes]),
            })])),
        Oddly("an end first", "of a session that did not begin", s =>
            Spell.Join(s.Envelope(SessionMessage.End), Stranger.Frame([]))),
        Oddly("windows first", "of every size", s => Spell.Join(
            [.. new[] { 0L, -1, long.MinValue, long.MaxValue }.SelectMany(bytes => new[]
            {
                s.Envelope(SessionMessage.WindowUpdate),
                Stranger.Frame(BitConverter.GetBytes(bytes)),
            })])),
        Oddly("heartbeats", "a thousand", _ => Spell.Join(
            [.. Enumerable.Repeat(Stranger.Frame(
                Protobuf.Field(2, Protobuf.Varint(1, 3))), 1000)])),
        ConnectionCase.Of("envelope: no body", "the end instead", Expectation.NoSession, async s =>
        {
            await s.AssociateAsync();
            await s.Tls.SendAsync(s.Envelope());
            s.Tls.Wire.EndSending();
        }),
        Ends("small placeholder", "no room for the number of a body", s => Spell.Join(
            Stranger.Frame(RemotePduWriter.Envelope(s.Acceptor, s.Session, "Stranger", [1])),
            Body)),
        Ends("farewell", "a disassociation", _ =>
            Stranger.Frame(Protobuf.Field(2, Protobuf.Varint(1, 2)))),
        Ends("quarantine", "says that it has banned the node", _ =>
            Stranger.Frame(Protobuf.Field(2, Protobuf.Varint(1, 4)))),
        Ends("message twice", "in one frame", s => Spell.Join(Stranger.Frame(Spell.Join(
            RemotePduWriter.Envelope(s.Acceptor, s.Session, "Stranger"),
            RemotePduWriter.Envelope(s.Scene.PathAt("/user/gossip"), s.Session, "Stranger"))),
            Body)),
        Ends("recipient twice", "a session, and all of them", s => Spell.Join(
            Pdu(s, more: [], last: Protobuf.Field(1, Protobuf.Field(
                1, Encoding.UTF8.GetBytes(s.Scene.PathAt("/user/gossip"))))), Body)),
        Ends("serializer of another type", "which is read as none", s => Spell.Join(
            Pdu(s, id: Protobuf.Fixed32(2, SessionMessageSerializer.Id)), Body)),
        Ends("number of another type", "which is read as 0", s => Spell.Join(
            Pdu(s, sequence: Protobuf.Varint(5, RemotePduWriter.NoSequence)), Body)),
        Ends("empty instruction", "beside a message", s => Spell.Join(Stranger.Frame(Spell.Join(
            RemotePduWriter.Envelope(s.Acceptor, s.Session, "Stranger"), Protobuf.Field(2))),
            Body)),
        Ends("sender with a broken number", "of its incarnation", s =>
            Told(s.Acceptor, s.Session + "#x")),
    ];

    private static ConnectionCase To(string whom, string path) => Dropped(
        $"to {whom}", path, s => Told(s.Scene.PathAt(path), s.Session));

    private static ConnectionCase Dropped(
        string name, string how, Func<Stranger, byte[]> what,
        string counter = "messages-dropped") =>
        Case(name, how, Expectation.Dropped(counter), what);

    private static ConnectionCase Oddly(string name, string how, Func<Stranger, byte[]> what) =>
        Case(name, how, Expectation.Session, what);

    private static ConnectionCase Case(
        string name, string how, Expectation expected, Func<Stranger, byte[]> what) =>
        new($"envelope: {name}", how, expected, async s =>
        {
            await s.AssociateAsync();
            await s.Tls.SendAsync(what(s));
            return await s.MeetAsync();
        });

    /// <summary>A good hello behind it is not heard any more.</summary>
    private static ConnectionCase Ends(string name, string how, Func<Stranger, byte[]> what) =>
        ConnectionCase.Of($"envelope: {name}", how, Expectation.NoSession, async s =>
        {
            await s.AssociateAsync();
            await s.Tls.SendAsync(
                Spell.Join(what(s), s.Envelope(), Stranger.Frame(s.Hello())));
        });

    private static byte[] Told(string recipient, string sender) => Spell.Join(
        Stranger.Frame(RemotePduWriter.Envelope(recipient, sender, "Stranger")), Body);

    /// <summary>A message to a session, with one part spelled in another way.</summary>
    private static byte[] Pdu(
        Stranger stranger, string? recipient = null, byte[]? id = null, byte[]? sequence = null,
        byte[]? more = null, byte[]? last = null) => Stranger.Frame(Protobuf.Field(
            1,
            more ?? [],
            Protobuf.Field(
                2,
                Protobuf.Field(1, Protobuf.Field(
                    1, Encoding.UTF8.GetBytes(recipient ?? stranger.Acceptor))),
                Protobuf.Field(
                    2,
                    Protobuf.Field(1, Placeholder),
                    id ?? Protobuf.Varint(2, SessionMessageSerializer.Id),
                    Protobuf.Field(3, "Stranger"u8.ToArray())),
                Protobuf.Field(4, Protobuf.Field(1, Encoding.UTF8.GetBytes(stranger.Session))),
                sequence ?? Protobuf.Fixed64(5, RemotePduWriter.NoSequence),
                last ?? [])));
}
