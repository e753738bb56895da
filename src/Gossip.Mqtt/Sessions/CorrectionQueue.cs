using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// The current values of the names whose last message to a client was an older value. They wait,
/// because a further message to the name usually makes them unnecessary.
/// </summary>
internal sealed class CorrectionQueue(SubscriptionList subscriptions)
{
    /// <summary>A burst of messages to a name has ended after such a pause.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>The waiting names are stored in the session's record.</summary>
    public const int NameCharsMax = 8192;

    /// <summary>After this time, a value no longer waits for the messages to other names.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly OrderedDictionary<string, (Publication Value, DateTimeOffset? Since)>
        _waiting = [];

    private int _nameChars;

    /// <summary>The corrections to send before any other message.</summary>
    public Queue<Outbound> Ready { get; } = new();

    public bool IsWaiting => _waiting.Count > 0;

    public IEnumerable<string> Names => Ready.Select(m => m.Message.Name).Concat(_waiting.Keys);

    /// <param name="value">The current value.</param>
    /// <param name="now">Null for a correction that an earlier connection has left.</param>
    public void Add(Publication value, DateTimeOffset? now)
    {
        Cancel(value.Name);
        _waiting.Add(value.Name, (value, now));
        _nameChars += value.Name.Length;
        while (_nameChars > NameCharsMax)
        {
            Release(_waiting.GetAt(0).Key);
        }
    }

    public void Cancel(string name)
    {
        if (IsWaiting && _waiting.Remove(name))
        {
            _nameChars -= name.Length;
        }
    }

    /// <summary>Makes the correction of a name ready, if there is one.</summary>
    public void Release(string name)
    {
        if (!IsWaiting || !_waiting.TryGetValue(name, out var waiting))
        {
            return;
        }

        Cancel(name);
        if (subscriptions.Match(waiting.Value) is { } fields)
        {
            // With QoS 2, the flag tells the client that this is a state and no further message.
            var marked = fields with { Retain = fields.Retain || fields.Qos == 2 };
            Ready.Enqueue(new(waiting.Value, marked) { IsCorrection = true });
        }
    }

    /// <param name="now">The present time. It can be earlier than before.</param>
    /// <param name="isIdle">Whether the client has been sent all other messages.</param>
    public void ReleaseDue(DateTimeOffset now, bool isIdle)
    {
        while (IsWaiting && _waiting.GetAt(0) is var (name, (_, since))
            && (since is { } time ? (now - time).Duration() >= (isIdle ? Pause : WaitMax) : isIdle))
        {
            Release(name);
        }
    }
}
