using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Storage.Shared;

namespace Gossip.NodeSimulation;

/// <summary>The connections of one instance to the tables that all seats share.</summary>
internal sealed class OneStoreClient(
    World world, SimulatedDatabase database, Instance instance, SeatUser user) : IDatabaseRoute
{
    /// <summary>Only entries from outside the database meet an erasure in this way.</summary>
    public static readonly Situation Refused = new("one-store: an append was refused");

    private static readonly Situation Uncertain = new("one-store: a commit lost its answer");
    private static readonly Situation Merged = new("one-store: an append had stored entries");
    private static readonly Situation Overtaken =
        new("one-store: an instance wrote between two statements of another");

    private readonly Dice _dice = new(world.Story.Seed, $"{instance} {instance.Number} drops");
    private readonly List<OneStoreSession> _sessions = [];

    public bool IsReachable => database.IsReachableFrom(instance.Machine.Hardware);

    private SimulatedOneStore Store => database.OneStore;

    private bool IsUnsteady => database.Unsteady.Contains(instance.Machine);

    public bool Breaks() => IsUnsteady && _dice.Chance(0.02);

    public bool LosesAnswer()
    {
        var isLost = IsUnsteady && _dice.Chance(0.3);
        world.Ledger.Count(Uncertain, isLost);
        return isLost;
    }

    public void LetOthersPass()
    {
        foreach (var other in world.AllMachines.Where(machine => machine.Database == database))
        {
            var hasPassed = _dice.Chance(0.25) && other.Instance?.Process.TryOvertake() == true;
            world.Ledger.Count(Overtaken, hasPassed);
        }
    }

    public SharedStore OpenStore(SimulatedSeat seat, Seat taken)
    {
        var writing = new OneStoreWriter(Store, seat, taken, user.Describe(taken), this)
        {
            Appended = Record,
        };
        _sessions.Add(writing);
        return Store.Open(writing, () => OpenReader(seat), instance.Process.Clock);
    }

    public void Disconnect() => _sessions.ForEach(session => session.Dispose());

    private OneStoreSession OpenReader(SimulatedSeat seat)
    {
        _sessions.Add(new(Store.File, seat.Row.Id, this));
        return _sessions[^1];
    }

    private void Record(TopicAppend append, AppendResult? result)
    {
        world.Ledger.Count(Refused, result is null);
        world.Ledger.Count(Merged, result?.Placed < append.Commit.Placements.Length);

        // Only a peer outside the database can send an instance the entries of another seat.
        var authors = database.Seats.Where(seat => seat.Row.Claim.Instance != user.Instance
            && seat.Row.Claim.Instance == seat.Row.Occupant).Select(seat => seat.Row.Did);
        if (!world.Story.HasOutsidePeers
            && append.Commit.Entries.Any(entry => authors.Contains(entry.Header.Log.Author)))
        {
            world.Ledger.Add(new("one-store.copied", $"{instance} wrote another seat's entry."));
        }
    }
}
