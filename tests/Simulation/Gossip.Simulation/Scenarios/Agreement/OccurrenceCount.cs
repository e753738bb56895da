using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>Finds out, from the end of a seed, which races have happened in it.</summary>
internal static class OccurrenceCount
{
    public static void Add(AgreementWorld world, FinalState state)
    {
        var done = world.Operations.Where(o => o.Entries.Count > 0).ToLookup(o => o.Kind);
        var (watch, written) = (world.Cluster.Watch, world.Written);
        var checkpoints = written.Where(IsCheckpoint).ToArray();
        var events = done[Occurrence.Commanded].SelectMany(o => o.Entries).Where(state.Counts);
        var logs = state.Members.SelectMany(member => state.At(member).Logs.Values).ToArray();

        Add(Occurrence.TakeOverRacedRevocation, done[Occurrence.TakenOver].Count(takeOver =>
            done[Occurrence.Revoked].Any(revoke => revoke.Node!.Number == 0
                && revoke.Subject == takeOver.Node
                && PolicyEntry.Of(revoke.Entries[0]).Change is PolicyChange.Revocation revocation
                && revocation.Admissions.Contains(takeOver.Entries[0].Header.Log.Invitation)
                && world.NodeOf(revoke.Owner!).Number == 0)));
        Add(Occurrence.TwoSuccessorsTookOver,
            done[Occurrence.TakenOver].DistinctBy(o => o.Node).Skip(1).Count());
        Add(Occurrence.PolicyChangeCutOff,
            written.Count(entry => entry.Header.IsPolicy && state.IsWithdrawn(entry)));
        Add(Occurrence.EntryWithdrawn,
            written.Count(entry => !entry.Header.IsPolicy && state.IsWithdrawn(entry)));
        Add(Occurrence.EntryTrimmed, written.Count(IsTrimmed));
        Add(Occurrence.SlotsGivenUp, logs.Count(log => !log.Lost.IsEmpty));
        Add(Occurrence.OnlyCopyDestroyed, (int)watch.Excused);
        Add(Occurrence.LogForked,
            logs.Where(log => log.Closure?.Proof.IsEnd is false).DistinctBy(l => l.Log).Count());
        Add(Occurrence.ErasureCameWithoutCarrier, done[Occurrence.Erased].Count(erase =>
            state.Members.Any(member => member.Find(erase.Target!.Id) is { IsErased: true }
                && !watch.HasHeld(member.Number, erase.Entries[0]))));
        Add(Occurrence.ErasureCutOff, done[Occurrence.Erased].Count(o => IsCutOff(o.Entries[0])));
        Add(Occurrence.CheckpointWritten, checkpoints.Length);
        Add(Occurrence.TwoCheckpointers,
            checkpoints.DistinctBy(e => world.NodeOf(e.Header.Log.Author)).Skip(1).Count());
        Add(Occurrence.CheckpointCutOff, checkpoints.Count(IsCutOff));
        Add(Occurrence.EventTrimmed, events.Count(IsTrimmed));
        Add(Occurrence.EventCameByCheckpoint,
            events.Count(entry => state.Members.Any(m => !watch.HasHeld(m.Number, entry))));

        void Add(Occurrence occurrence, int times) => world.Count(occurrence, times);

        bool IsCutOff(Entry entry) => state.IsWithdrawn(entry) || state.IsPastClosure(entry);

        bool IsTrimmed(Entry entry) =>
            logs.Any(log => log.Log == entry.Header.Log && entry.Header.Seq < log.FloorMax);
    }

    /// <summary>Whether the entry has the manifest of a checkpoint.</summary>
    private static bool IsCheckpoint(Entry entry) => entry.PayloadCount > 0
        && entry.Payloads.Any(p => p.Headers is [{ Key: Payload.CheckpointHeader }]);
}
