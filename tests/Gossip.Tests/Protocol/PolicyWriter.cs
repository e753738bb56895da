using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>
/// An author in a topic with an owner, who may well be two-faced: it writes what it is told, where
/// it is told.
/// </summary>
internal sealed class PolicyWriter
{
    private readonly SimulatedKeys _keys;

    private PolicyWriter(SimulatedKeys keys, TopicRef topic) => (_keys, Topic) = (keys, topic);

    public Did Did => _keys.Self;

    public TopicRef Topic { get; }

    /// <summary>Whether policy entries have the mark that release 50a6274 does not write.</summary>
    public bool Marks { get; set; } = true;

    /// <summary>The incarnation of the logs that it begins.</summary>
    public ulong Incarnation { get; set; } = 1;

    /// <summary>The dependencies of the entries that it writes.</summary>
    public Entry[] After { get; set; } = [];

    /// <summary>The founding entry of an owner's topic, and the owner.</summary>
    public static (PolicyWriter Owner, Entry Founding) Found(SimulatedKeys keys)
    {
        var self = new LocalNode(keys.Self, 1, "test", "");
        var (topic, first) = TopicCreation.Of(
            self, keys, 1, new("plans", new(), 0), time: 1);
        return (new(keys, topic), first.Entries.Single());
    }

    public PolicyWriter Other(SimulatedKeys keys) => new(keys, Topic);

    /// <summary>The next change in a policy log; in the owner's, unless another one is named.
    /// </summary>
    public Entry Say(PolicyChange change, Entry? prev, InvitationId invitation = default) =>
        Write(invitation, prev, PolicyFormat.Encode(change), isPolicy: true);

    /// <summary>Bytes that may say anything.</summary>
    public Entry Say(byte[] change, Entry prev) =>
        Write(InvitationId.None, prev, change, isPolicy: true);

    /// <summary>The next entry of users' payloads under an admission.</summary>
    public Entry Publish(string text, Entry? prev, InvitationId invitation) =>
        Write(invitation, prev, System.Text.Encoding.UTF8.GetBytes(text), isPolicy: false);

    /// <summary>An entry that erases others, or says so.</summary>
    public Entry Erase(byte[] statement, Entry? prev, InvitationId invitation) =>
        Write(invitation, prev, statement, isPolicy: false, erases: true);

    /// <summary>The end of a log that names the key which follows; altered, if told so.</summary>
    public Entry Rotate(
        SimulatedKeys next,
        Entry? prev,
        InvitationId invitation,
        bool isPolicy = false,
        ulong incarnation = 1,
        Func<Header, Header>? with = null)
    {
        var log = new LogId(Did, incarnation, invitation);
        var (seq, before) = ((prev?.Header.Seq ?? 0) + 1, prev?.Id ?? EntryId.None);
        var statement = KeyRotationStatement.StatementOf("test", Topic.Id, log, seq, before);
        var header = new Header
        {
            Network = "test",
            Topic = Topic.Id,
            Log = log,
            Seq = seq,
            Prev = before,
            Clock = [],
            Time = 1,
            PayloadCount = 0,
            PayloadBytes = 0,
            PayloadHash = Hash.OfBytes([]),
            IsEnd = true,
            IsPolicy = isPolicy,
            Statement = new(next.Self, next.Sign(statement)),
        };
        return Sign(with is null ? header : with(header), []);
    }

    public static InvitationId AdmissionOf(Entry policy) => new(policy.Header.Seq, policy.Id);

    private Entry Write(
        InvitationId invitation, Entry? prev, byte[] payload, bool isPolicy, bool erases = false)
    {
        var list = EntryFormat.EncodePayloads([new Payload(payload)]);
        var header = new Header
        {
            Network = "test",
            Topic = Topic.Id,
            Log = new(Did, prev?.Header.Log.Incarnation ?? Incarnation, invitation),
            Seq = (prev?.Header.Seq ?? 0) + 1,
            Prev = prev?.Id ?? EntryId.None,
            Clock = [.. After.Select(
                e => new CausalDependency(e.Header.Log, e.Header.Seq, e.Id.Hash.Prefix))],
            Time = 1,
            PayloadCount = 1,
            PayloadBytes = list.Length,
            PayloadHash = Hash.OfBytes(list),
            IsPolicy = isPolicy,
            HasFinalRevocations = isPolicy && Marks,
            Erases = erases,
        };
        return Sign(header, list);
    }

    private Entry Sign(Header header, byte[] list)
    {
        var bytes = EntryFormat.Encode(header);
        var id = EntryId.Of(bytes);
        return new(new(header, id, bytes, _keys.Sign(id)), list);
    }
}
