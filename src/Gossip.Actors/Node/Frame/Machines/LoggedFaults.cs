namespace Gossip.Actors.Node.Frame.Machines;

/// <summary>
/// The faults that were logged since something last worked, so that a lasting one is logged once.
/// </summary>
internal sealed class LoggedFaults
{
    /// <summary>One cause, such as a full disk, can produce a few messages in turn.</summary>
    private const int MessagesMax = 8;

    private readonly Queue<string> _messages = new();

    /// <summary>Remembers the message of a fault, and returns whether it is new.</summary>
    public bool Add(string message)
    {
        if (_messages.Contains(message))
        {
            return false;
        }

        if (_messages.Count == MessagesMax)
        {
            _messages.Dequeue();
        }

        _messages.Enqueue(message);
        return true;
    }

    public void Clear() => _messages.Clear();
}
