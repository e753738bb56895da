namespace Gossip.NodeSimulation;

/// <summary>
/// A check that fails because of a fault that is not fixed yet. The line
/// "expect messages.repeated after=clock" of a saved story declares one. Random runs tolerate that
/// check only after one of the named faults has begun, or always if the line names none.
/// </summary>
internal sealed record KnownFault(string Check, FaultKinds After)
{
    public static KnownFault Parse(Command line)
    {
        var faults = line.Has("after") ? line.List("after").Select(Fault.Get) : [];
        return new(line.Name, faults.Aggregate(FaultKinds.None, (all, one) => all | one.Kind));
    }

    public bool Explains(Finding finding) =>
        finding.Check == Check && (After == FaultKinds.None || (finding.After & After) != 0);
}
