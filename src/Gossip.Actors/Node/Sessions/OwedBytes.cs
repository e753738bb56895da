namespace Gossip.Actors.Node.Sessions;

/// <summary>
/// Received bytes, by link, that one state machine has taken and not returned yet. After a fault
/// they are returned for it: otherwise its peers could send less for ever.
/// </summary>
internal sealed class OwedBytes
{
    private readonly Dictionary<Link, long> _byLink = [];

    /// <summary>Effects that return all outstanding bytes.</summary>
    public IEnumerable<Effect.Credit> Debts =>
        _byLink.Select(owed => new Effect.Credit(owed.Key, (int)owed.Value));

    /// <summary>Records a signal that the state machine receives.</summary>
    public void Note(Signal signal)
    {
        if (signal is Signal.Received(var link, _, _, var bytes))
        {
            _byLink[link] = _byLink.GetValueOrDefault(link) + bytes;
        }
    }

    /// <summary>Records an effect of the state machine.</summary>
    public void Note(Effect effect)
    {
        if (effect is Effect.Credit(var link, var bytes)
            && _byLink.TryGetValue(link, out var owed))
        {
            _byLink[link] = owed - bytes;
            if (owed == bytes)
            {
                _byLink.Remove(link);
            }
        }
    }
}
