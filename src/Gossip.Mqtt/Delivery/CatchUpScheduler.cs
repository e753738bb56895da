using System.Threading.Channels;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Delivery;

/// <summary>Groups the sessions that are behind into passes over the topic. Thread-safe.</summary>
internal sealed class CatchUpScheduler(MessageStore messages, LiveReader live)
{
    /// <summary>More passes at once would take the store from the live reader.</summary>
    public const int PassesMax = 4;

    /// <summary>Sessions share a pass if they are at most so many entries from its first.</summary>
    private const int Reach = 50_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<ActiveSession, (long Position, long Turn)> _waiting = [];
    private readonly Channel<bool> _wakeups = Channel.CreateBounded<bool>(1);
    private long _turns;
    private bool _prefersEarliest;
    private int _reading;

    public int Count => _waiting.Count + Volatile.Read(ref _reading);

    public void Request(ActiveSession session, TopicPlace start)
    {
        lock (_gate)
        {
            _waiting.TryAdd(session, (start.Next.Position, _turns++));
        }

        _wakeups.Writer.TryWrite(true);
    }

    /// <summary>Runs one pass after another.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (await _wakeups.Reader.ReadAsync(stop).ConfigureAwait(false))
        {
            var sessions = RemoveGroup();
            Interlocked.Add(ref _reading, sessions.Count);
            try
            {
                await new CatchUpPass(messages, live).RunAsync(sessions, stop)
                    .ConfigureAwait(false);
            }
            finally
            {
                Interlocked.Add(ref _reading, -sessions.Count);
            }
        }
    }

    /// <summary>
    /// Alternates between the session that is furthest behind, whose passes collect the others on
    /// their way, and the one that has waited longest, so that a short absence ends quickly.
    /// </summary>
    private List<ActiveSession> RemoveGroup()
    {
        using var scope = _gate.EnterScope();
        if (_waiting.Count == 0)
        {
            return [];
        }

        _prefersEarliest = !_prefersEarliest;
        var first = _waiting.Values.MinBy(wait => _prefersEarliest ? wait.Position : wait.Turn);
        var group = _waiting.Where(wait => Math.Abs(wait.Value.Position - first.Position) <= Reach)
            .Select(wait => wait.Key).ToList();
        group.ForEach(session => _waiting.Remove(session));
        _wakeups.Writer.TryWrite(true);
        return group;
    }
}
