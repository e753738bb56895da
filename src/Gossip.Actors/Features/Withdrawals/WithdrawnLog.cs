namespace Gossip.Actors.Features.Withdrawals;

/// <summary>The withdrawn entries of one log that nobody has dealt with.</summary>
/// <param name="log">The log.</param>
/// <param name="end">Its first withdrawn slot.</param>
/// <param name="revokedFrom">Its first revoked slot. Only a fork has withdrawn those before.
/// </param>
internal sealed class WithdrawnLog(LogId log, long end, long revokedFrom)
{
    private readonly SortedDictionary<long, (int Messages, bool IsAutomatic)> _entries = [];

    public LogId Log => log;

    public (long End, long RevokedFrom) Ends => (end, revokedFrom);

    public bool IsEmpty => _entries.Count == 0;

    public IEnumerable<long> Seqs => _entries.Keys;

    public IntervalSet Slots => SlotsOf(Seqs);

    /// <summary>The slots with messages that their author publishes again by itself.</summary>
    public IntervalSet AutomaticSlots =>
        SlotsOf(_entries.Where(entry => entry.Value.IsAutomatic).Select(entry => entry.Key));

    /// <summary>The number of messages for each cause.</summary>
    public IEnumerable<KeyValuePair<WithdrawalCause, long>> Counts => _entries.AggregateBy(
        entry => CauseOf(entry.Key), 0L, (sum, entry) => sum + entry.Value.Messages);

    /// <summary>The first slot that was last sent to the author, how often, and when.</summary>
    public (long Slot, int Attempts, TimeSpan At) LastReturn { get; set; }

    public static IntervalSet SlotsOf(IEnumerable<long> seqs) =>
        IntervalSet.Of(seqs.Select(seq => new SeqRange(seq, seq)));

    public WithdrawalCause CauseOf(long seq) =>
        seq < revokedFrom ? WithdrawalCause.Fork : WithdrawalCause.Revocation;

    /// <summary>After a revocation nothing is automatic, because the owner has decided.</summary>
    public void Set(long seq, int messages, bool isSafeToRepublish)
    {
        if (messages == 0)
        {
            _entries.Remove(seq);
        }
        else
        {
            _entries[seq] = (messages, isSafeToRepublish && seq < revokedFrom);
        }
    }
}
