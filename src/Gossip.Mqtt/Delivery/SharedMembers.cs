using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Delivery;

/// <summary>The clients of one shared subscription on this node, and their load. Thread-safe.
/// </summary>
internal sealed class SharedMembers(ListenerContext context)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ActiveSession, Member> _members = [];
    private long _turns;

    public int Count => _members.Count;

    public void Add(ActiveSession session)
    {
        using var scope = _gate.EnterScope();
        _members.TryAdd(session, new(session));
    }

    public void Remove(ActiveSession session)
    {
        using var scope = _gate.EnterScope();
        _members.Remove(session);
    }

    /// <summary>Queues a message for a member, or returns false if none may read it.</summary>
    /// <param name="filter">The filter of the subscription.</param>
    /// <param name="message">The message.</param>
    /// <param name="settle">
    /// Gets the member, and whether it has handled the message. It runs under the member's lock,
    /// and must lead to a later call of <see cref="NoteSettled"/>.
    /// </param>
    public bool TryDeliver(string filter, Publication message, Action<ActiveSession, bool> settle)
    {
        if (Assign(message.Name) is not { } session)
        {
            return false;
        }

        lock (session.Gate)
        {
            session.State.AddShared(filter, message, isHandled => settle(session, isHandled));
        }

        session.Wake();
        return true;
    }

    public bool HasReaderOf(string name)
    {
        using var scope = _gate.EnterScope();
        return FindReader(name) is not null;
    }

    public void NoteSettled(ActiveSession session)
    {
        using var scope = _gate.EnterScope();
        if (_members.TryGetValue(session, out var member) && member.Load > 0)
        {
            member.Load--;
            member.ActiveAt = context.Time.GetTimestamp();
        }
    }

    /// <summary>A message that is not acknowledged holds up its whole bucket.</summary>
    public void CloseStalled()
    {
        using var scope = _gate.EnterScope();
        foreach (var member in _members.Values.Where(member => member.Load > 0
            && context.Time.GetElapsedTime(member.ActiveAt) > context.Options.SharedAckTimeout))
        {
            member.Session.Control.Refuse(
                Reason.QuotaExceeded,
                "It acknowledged no shared message for mqtt.shared-ack-timeout.");
        }
    }

    private static Member? FindLeastLoaded(IEnumerable<Member> members) =>
        members.MinBy(member => (member.Load, member.Turn));

    /// <summary>Chooses the member with the fewest unacknowledged messages that may read a name.
    /// </summary>
    private ActiveSession? Assign(string name)
    {
        using var scope = _gate.EnterScope();
        var chosen = FindLeastLoaded(_members.Values);
        chosen = chosen?.MayRead(name) == false ? FindReader(name) : chosen;
        if (chosen is null)
        {
            return null;
        }

        chosen.ActiveAt = chosen.Load == 0 ? context.Time.GetTimestamp() : chosen.ActiveAt;
        chosen.Load++;
        chosen.Turn = ++_turns;
        return chosen.Session;
    }

    private Member? FindReader(string name) =>
        FindLeastLoaded(_members.Values.Where(member => member.MayRead(name)));

    private sealed class Member(ActiveSession session)
    {
        public ActiveSession Session => session;

        public int Load { get; set; }

        public long Turn { get; set; }

        public long ActiveAt { get; set; }

        public bool MayRead(string name) => session.Terms.Reading.Allows(name);
    }
}
