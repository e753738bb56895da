using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// Decides whether a node continues its logs after a start. Its disk may be an image or a snapshot,
/// which only a peer can reveal. So the first write continues the logs only if a peer has confirmed
/// them, and otherwise begins new ones.
/// </summary>
internal sealed class LogContinuation(
    TopicState topic, Did self, LocalLogs own, GuardingPeers peers)
{
    /// <summary>With more invited keys than this, it is unlikely that all are connected.</summary>
    private const int OtherKeysMax = 8;

    /// <summary>The time in which a new session names its topics.</summary>
    private const long NamingMilliseconds = 2000;

    /// <summary>Long enough for a new process to dial a peer that is running.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The links that were asked, and whether each has answered.</summary>
    private readonly Dictionary<Link, bool> _asked = [];

    private readonly HashSet<Did> _confirmedBy = [];
    private ImmutableArray<LastSlot> _heads = [];
    private bool _isConfirmed;
    private ulong _incarnation;
    private TimeSpan? _waitsSince;
    private TimeSpan _nextCheck;

    /// <summary>Other events, such as a fork, can end the incarnation before it is decided.
    /// </summary>
    public bool IsOpen => !_heads.IsEmpty && _incarnation == own.Incarnation;

    /// <summary>Call this method when the node has resumed the incarnation in its store.</summary>
    public void Begin(Outbox outbox)
    {
        _heads =
        [
            .. from state in topic.Logs.ReadOnlyValues
               where own.MayBecomeOurs(state.Log) && state.Holdings.Last > 0
               select new LastSlot(state.Log, state.Holdings.Last),

            // These are never continued. A peer that has more than an early push reveals a loss.
            .. own.Marked.Select(head => new LastSlot(head.Log, head.Seq + 1)),
        ];
        _incarnation = own.Incarnation;

        // A copy of the disk would use an unwritten incarnation too, and another one costs nothing.
        if (_heads.Length is 0 or > GossipMessage.LogClaim.LogsMax)
        {
            own.ChangeIncarnation(outbox);
        }
    }

    public void Ask(Signal.Subscribed peer, Outbox outbox)
    {
        if (IsOpen && (IsKeeper(peer) || FindOtherKeys() is not null)
            && _asked.TryAdd(peer.Link, false))
        {
            outbox.Send(peer.Link, new GossipMessage.LogClaim(topic.Id, _heads));
        }
    }

    public void Forget(Link link) => _asked.Remove(link);

    /// <summary>Applies a peer's answer. Returns false if the peer was not asked.</summary>
    public bool Receive(Link link, ClaimAnswer answer, Outbox outbox)
    {
        if (!IsOpen || _asked.GetValueOrDefault(link, true) || peers.Find(link) is not { } peer)
        {
            return false;
        }

        _asked[link] = true;
        if (answer == ClaimAnswer.Confirmed)
        {
            _confirmedBy.Add(peer.Did);
            _isConfirmed |= IsKeeper(peer) || FindOtherKeys()?.All(_confirmedBy.Contains) == true;
        }
        else
        {
            own.Renounce(outbox);
        }

        return true;
    }

    /// <summary>Decides, unless an answer is about to arrive. Returns false while it waits.
    /// </summary>
    public bool TryDecide(ClockReading now, Outbox outbox)
    {
        if (!IsOpen)
        {
            return true;
        }

        _waitsSince ??= now.Elapsed;
        var expectsAnswer = _asked.ContainsValue(false) || (!_isConfirmed && IsDialing(now));
        if (!expectsAnswer || now.Elapsed - _waitsSince >= WaitMax)
        {
            Decide(outbox);
            return true;
        }

        if (now.Elapsed >= _nextCheck)
        {
            _nextCheck = now.Elapsed + CheckInterval;
            outbox.After(CheckInterval, new Signal.ClaimDue(topic.Id));
        }

        return false;
    }

    /// <summary>Decides by the answers so far.</summary>
    public void Decide(Outbox outbox)
    {
        // If the peer was rolled back too, a cursor notices that by the times of the new entries.
        if (IsOpen && (!_isConfirmed || topic.Facts.IsTimeUnknown
            || _heads.Any(topic.Facts.IsHandledBeyond)))
        {
            own.Renounce(outbox);
        }

        _heads = [];
    }

    /// <summary>Whether a first dial is under way, or has just led to a new session.</summary>
    private bool IsDialing(ClockReading now) => topic.Facts.Peers
        .Where(dial => dial is { IsDialed: true, Attempts: 0 })
        .Where(dial => peers.All.All(peer => $"{peer.Did}" != dial.Did))
        .Any(dial => dial.Successes == 0
            || Math.Abs(now.UnixMilliseconds - dial.LastSeen) < NamingMilliseconds);

    /// <summary>Whether the peer is expected to hold all entries, so that its word is enough.
    /// </summary>
    private bool IsKeeper(Signal.Subscribed peer) =>
        peer.IsMember || topic.Permissions.Custodians.Contains(peer.Did);

    /// <summary>
    /// Returns all other keys that can hold an owned topic; null if there are many. Together they
    /// can confirm a log too, as a site does for a hub that has only one node.
    /// </summary>
    private List<Did>? FindOtherKeys()
    {
        var permissions = topic.Permissions;
        var keys = permissions.Governors.Concat(permissions.Invited.Select(i => i.Author))
            .Distinct().Where(key => key != self).Take(OtherKeysMax + 1).ToList();
        return keys.Count is > 0 and <= OtherKeysMax ? keys : null;
    }
}
