namespace Gossip.Actors.Protocol;

/// <summary>
/// Erased entries of a topic, whether they are held already or come later. An erasure that is not
/// permitted waits, in case the policy entry or key rotation that permits it is still to come.
/// </summary>
internal sealed class ErasureIndex
{
    /// <summary>Most erased entries of a topic; about 300 bytes of memory each.</summary>
    public const int Max = 65_536;

    /// <summary>Most erasures that wait for permission: anyone can sign any number.</summary>
    public const int WaitingMax = 1024;

    private readonly TopicState _topic;
    private readonly Dictionary<(Dot Dot, EntryId Entry), Erasure> _rightful = [];
    private readonly List<Erasure> _waiting = [];

    /// <summary>The last entry that carried each erasure since this node started.</summary>
    private readonly Dictionary<Erasure, Dot> _carriers = [];

    public ErasureIndex(TopicState topic, IEnumerable<Erasure> held)
    {
        _topic = topic;
        foreach (var erasure in held)
        {
            Take(erasure);
        }
    }

    /// <summary>Applies the erasures that this entry carries.</summary>
    public void Learn(Entry carrier, EntryValidator rules, Outbox outbox)
    {
        foreach (var erasure in Erasure.In(carrier))
        {
            if (_waiting.Contains(erasure) || IsInForce(erasure))
            {
                _carriers[erasure] = carrier.Dot;
                continue;
            }

            var isFull = _topic.Policy.Allows(erasure)
                ? _rightful.Count >= Max
                : _waiting.Count >= WaitingMax;
            if (isFull)
            {
                outbox.Refuse(RefusalCode.QueueFull, $"{erasure.Dot}: too many erasures here");
            }
            else if (!rules.IsSigned(erasure))
            {
                outbox.Refuse(RefusalCode.SignatureWrong, $"{erasure.Dot}: an erasure by nobody");
            }
            else
            {
                Store(erasure);
                if (IsInForce(erasure))
                {
                    _carriers[erasure] = carrier.Dot;
                }
            }
        }
    }

    /// <summary>
    /// Erasures whose carrier the next commit may cut off, by a fork or a revocation. Some peers
    /// will never take that entry, and the payloads are gone here, so this node says it again. Not
    /// in a public topic, where any stranger could make all nodes write.
    /// </summary>
    public Erasure[] FindOrphans()
    {
        var next = _topic.Next;
        if (_topic.Name.IsPublic || next.Revoked.Count + next.Closed.Count == 0)
        {
            return [];
        }

        var cut = next.Closed.Where(c => !c.Closure.Proof.IsEnd).Select(c => c.Closure.Log.Author)
            .Concat(next.Revoked.Select(revoked => revoked.Log.Author)).ToHashSet();
        return
        [
            .. _rightful.Values.Where(erasure => _carriers.TryGetValue(erasure, out var carrier)
                ? carrier.Seq >= _topic.EndOf(carrier.Log)
                : cut.Contains(erasure.By)),
        ];
    }

    /// <summary>Applies waiting erasures that the policy or a key rotation now permits.</summary>
    public void Review()
    {
        foreach (var erasure in _waiting.Where(_topic.Policy.Allows).ToArray())
        {
            _waiting.Remove(erasure);
            Store(erasure);
        }
    }

    /// <summary>Returns the entry as it is to be stored: without erased payloads.</summary>
    public Entry Apply(Entry entry) =>
        _rightful.TryGetValue((entry.Dot, entry.Id), out var erasure)
            && EntryValidator.IsErasable(entry.Header)
            && (Erasure.Of(entry) is not { } own || Erasure.IsLower(erasure, own))
                ? entry with { PayloadList = erasure.ToForm() }
                : entry;

    private bool IsInForce(Erasure erasure) =>
        erasure.Equals(_rightful.GetValueOrDefault((erasure.Dot, erasure.Entry)));

    private void Store(Erasure erasure)
    {
        var next = _topic.Next;
        next.Erasures.Add(erasure);
        if (Take(erasure))
        {
            next.Erased.Add(erasure);
            for (var i = 0; i < next.Entries.Count; i++)
            {
                next.Entries[i] = Apply(next.Entries[i]);
            }
        }
    }

    /// <summary>True when it changes what replaces the entry's payloads.</summary>
    private bool Take(Erasure erasure)
    {
        if (!_topic.Policy.Allows(erasure))
        {
            if (_waiting.Count < WaitingMax)
            {
                _waiting.Add(erasure);
            }

            return false;
        }

        var slot = (erasure.Dot, erasure.Entry);
        var isNew = !_rightful.TryGetValue(slot, out var known)
            || Erasure.IsLower(erasure, known);
        if (isNew)
        {
            _carriers.Remove(known ?? erasure);
            _rightful[slot] = erasure;
        }

        return isNew;
    }
}
