namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Keeps the statuses of consumer groups from filling a slow link. The session's window cannot do
/// that, because it is minutes long there. So only a few kilobytes of statuses are under way, which
/// the answer to a ping confirms. The others wait here, where a newer one replaces an older one.
/// </summary>
internal sealed class StatusPacer(Action<GossipMessage, Outbox> send)
{
    public const ulong PingToken = ulong.MaxValue - 2;

    /// <summary>
    /// Small statuses wait no longer than the default heartbeat, so that workers do not seem dead
    /// while a ping waits behind entries.
    /// </summary>
    private static readonly TimeSpan SmallWaitMax = TimeSpan.FromSeconds(1);

    /// <summary>The longest time for which the link is left to entries after a full window.
    /// </summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);

    /// <summary>Half a second at 256 kbit/s. A ping is sent when half of it is used.</summary>
    private const int WindowBytes = 16 * 1024;

    /// <summary>A status with a few active logs is smaller.</summary>
    private const int SmallBytesMax = 4 * 1024;

    /// <summary>About what the signature and the frame add to a status.</summary>
    private const int EnvelopeBytes = 150;

    private List<Waiting> _waiting = [];
    private long _unconfirmed;
    private (long Bytes, TimeSpan At)? _ping;
    private TimeSpan _pausedUntil = TimeSpan.MinValue;
    private TimeSpan _sentAt;

    /// <summary>Queues a status that has a label.</summary>
    public void Add(GossipMessage.GroupReport report, TimeSpan now)
    {
        var next = new Waiting(report, report.Label!, now);
        var index = _waiting.FindIndex(next.Replaces);
        if (index >= 0 && _waiting.Skip(index).Any(next.MustFollow))
        {
            // The older status keeps its turn, or relayed ones could hold back the own for ever.
            var kept = _waiting[index];
            _waiting.RemoveAll(other => !ReferenceEquals(other, kept) && next.Replaces(other));
            _waiting.Add(next);
            return;
        }

        _waiting.RemoveAll(next.Replaces);
        _waiting.Insert(index < 0 ? _waiting.Count : index, next);
    }

    public void NotePong(TimeSpan now)
    {
        if (_ping is var (bytes, at))
        {
            if (_unconfirmed >= WindowBytes)
            {
                _pausedUntil = now + (now - at < PauseMax ? now - at : PauseMax);
            }

            _unconfirmed -= bytes;
            _ping = null;
        }
    }

    /// <summary>Sends what may be sent. Returns when to call it again, if anything waits.</summary>
    public TimeSpan? SendDue(TimeSpan now, Outbox outbox)
    {
        var isOpen = _unconfirmed < WindowBytes && now >= _pausedUntil;
        if (_waiting.Count > 0 && (isOpen || now >= _sentAt + SmallWaitMax))
        {
            SendWaiting(mayAddLarge: isOpen, now, outbox);
        }

        if (_ping is null && _unconfirmed >= WindowBytes / 2)
        {
            _ping = (_unconfirmed, now);
            send(new GossipMessage.Ping(PingToken), outbox);
        }

        var due = _sentAt + SmallWaitMax;
        return _waiting.Count == 0 ? null
            : _pausedUntil > now && _pausedUntil < due ? _pausedUntil
            : due;
    }

    /// <summary>
    /// The statuses of a group keep their order: a joining worker relies on getting the relayed
    /// ones before the answer of the relay.
    /// </summary>
    private void SendWaiting(bool mayAddLarge, TimeSpan now, Outbox outbox)
    {
        var rest = new List<Waiting>();
        var blocked = new HashSet<GroupId>();
        foreach (var next in _waiting)
        {
            // An own status does not age: a node without a worker would not send another.
            var age = next.IsOwn ? default : next.Report.Age + (now - next.Added);
            var isLarge = next.Report.Status.Length > SmallBytesMax;
            if (age >= next.Label.Lifetime)
            {
                continue;
            }

            if ((isLarge && !mayAddLarge) || blocked.Contains(next.Group))
            {
                blocked.Add(next.Group);
                rest.Add(next);
                continue;
            }

            send(next.Report with { Age = age }, outbox);
            _unconfirmed += next.Report.Status.Length + EnvelopeBytes;
            mayAddLarge &= !isLarge || _unconfirmed < WindowBytes;
        }

        _waiting = rest;
        _sentAt = now;
    }

    private sealed record Waiting(
        GossipMessage.GroupReport Report, StatusLabel Label, TimeSpan Added)
    {
        public GroupId Group => new(Report.Topic, Label.Group);

        public bool IsOwn => Report.Age == default;

        /// <summary>An own status may answer a joining worker; see <see cref="SendWaiting"/>.
        /// </summary>
        public bool MustFollow(Waiting older) => IsOwn && Group == older.Group && !Replaces(older);

        /// <summary>A partial status is useless without the complete one before it.</summary>
        public bool Replaces(Waiting older) => Label.Author == older.Label.Author
            && Group == older.Group && (older.Label.IsPartial || !Label.IsPartial);
    }
}
