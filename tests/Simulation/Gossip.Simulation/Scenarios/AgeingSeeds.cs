namespace Gossip.Simulation.Scenarios;

/// <summary>
/// The seeds in which nodes are replaced and come back, and in which clocks name no implied log.
/// </summary>
internal static class AgeingSeeds
{
    /// <summary>One seed in four. The remainders leave the scripts of kept seeds alone.</summary>
    public static bool Contains(int seed) => seed % 8 is 0 or 6;
}
