using System.Security.Cryptography;
using System.Text;

namespace Gossip.NodeSimulation;

/// <summary>
/// Seeded randomness for one purpose. Each purpose has its own sequence, so that removing a step
/// from a story changes as little else as possible.
/// </summary>
internal sealed class Dice(long seed, string purpose)
    : Random(BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes($"{seed} {purpose}"))))
{
    public bool Chance(double probability) => NextDouble() < probability;

    public T Pick<T>(params IReadOnlyList<T> choices) => choices[Next(choices.Count)];

    /// <summary>Returns different items in a random order; all of them if there are fewer.
    /// </summary>
    public T[] PickSeveral<T>(IEnumerable<T> choices, int count) =>
        [.. choices.OrderBy(_ => Next()).Take(count)];

    /// <summary>Returns seconds with a precision of one millisecond.</summary>
    public double Seconds(double min, double max) =>
        Math.Round(min + (NextDouble() * (max - min)), 3);
}
