namespace Gossip.NodeSimulation;

/// <summary>Checks that the database has exactly the changes that were committed.</summary>
internal sealed class ChangeChecks(HandlersFeature feature)
{
    public List<Finding> FindUnmet()
    {
        using var db = HandlerDatabase.Open(feature.World);
        var charges = db.Charges.Select(charge => charge.Id).ToHashSet();
        var tallies = db.Tallies.ToDictionary(tally => tally.Id, tally => tally.Count);
        var rows =
            from row in feature.Effects
            where row.Kind == EffectKind.Row
            let isStored = charges.Contains(row.Marker)
            where row.Promise == (isStored ? Promise.Absent : Promise.Present)
            select isStored
                ? feature.Describe("uncommitted-saved", $"The database has {row}.")
                : feature.Describe("change-missing", $"The database lacks {row}.");
        var counts =
            from input in feature.Inputs.Values
            let committed = feature.Effects.Count(effect => effect.Attempt.Input == input
                && effect is { Kind: EffectKind.Count, Promise: Promise.Present })
            where tallies[input.Number] != committed
            select feature.Describe(
                "wrong-count", $"{input} has counted {tallies[input.Number]}, not {committed}.");
        return [.. rows, .. counts];
    }
}
