using System.Globalization;

namespace Gossip.Actors.Trust;

/// <summary>
/// Trust of one identity in another, as it states it: 0 to 1 in whole millionths, so that every
/// node computes with the same number. 0 withdraws.
/// </summary>
public readonly record struct TrustWeight : IComparable<TrustWeight>
{
    /// <summary>Millionths of full trust.</summary>
    public const int One = 1_000_000;

    private TrustWeight(int millionths) => Millionths = millionths;

    public static TrustWeight Withdrawn => default;

    public int Millionths { get; }

    public bool IsWithdrawn => Millionths == 0;

    public double Value => Millionths / (double)One;

    /// <exception cref="ArgumentOutOfRangeException">Not 0 to 1,000,000.</exception>
    internal static TrustWeight OfMillionths(int millionths) => millionths is >= 0 and <= One
        ? new(millionths)
        : throw new ArgumentOutOfRangeException(
            nameof(millionths), millionths, $"A weight must be from 0 to {One} millionths.");

    /// <summary>
    /// Converts a number; false when it is not from 0 to 1, or would round to a withdrawal.
    /// </summary>
    public static bool TryOf(double value, out TrustWeight weight)
    {
        var millionths = Math.Round(value * One);
        weight = value is >= 0 and <= 1 ? new((int)millionths) : default;
        return value is >= 0 and <= 1 && (value == 0 || !weight.IsWithdrawn);
    }

    public int CompareTo(TrustWeight other) => Millionths.CompareTo(other.Millionths);

    public override string ToString() =>
        Value.ToString("0.######", CultureInfo.InvariantCulture);
}
