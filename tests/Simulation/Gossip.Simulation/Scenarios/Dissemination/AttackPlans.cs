namespace Gossip.Simulation.Scenarios;

/// <summary>
/// What a hostile minority, or majority, does against dissemination. Source: the plans of
/// gossipsub-hardening.
/// </summary>
internal static class AttackPlans
{
    private const double FourToOne = 0.8;

    /// <summary>Honest until the lanes are settled; then offers everything and brings nothing.
    /// </summary>
    public static Scenario CovertFlash(double hostile) =>
        new Attack(hostile) { IsCovert = true, Lie = _ => Lies.Withhold };

    /// <summary>Loses half of what it should pass on.</summary>
    public static Scenario Degrade() =>
        new Attack(0.5) { Lie = _ => Lies.LoseHalf(new(1)) };

    /// <summary>Passes everything on, except one author's entries.</summary>
    public static Scenario Censor() =>
        new Attack(0.5) { Lie = author => Lies.Censor(author.Did) };

    /// <summary>There from the start, four to one, and silent.</summary>
    public static Scenario ColdBoot() =>
        new Attack(FourToOne) { Lie = _ => Lies.SayNothing };

    /// <summary>Four to one, all of them around so many authors, and silent.</summary>
    public static Scenario Eclipse(int authors) =>
        new Attack(FourToOne) { Targets = authors, Lie = _ => Lies.SayNothing };
}
