using System.Globalization;

namespace Gossip.Actors.Features.Requests;

/// <summary>The header in which an offer says how many requests its responder runs at once.
/// </summary>
internal static class Capacity
{
    private const string Header = "capacity";

    /// <summary>Returns no limit if the header is missing or malformed.</summary>
    public static int Of(Payload offer) =>
        int.TryParse(offer.HeaderOf(Header), CultureInfo.InvariantCulture, out var capacity)
            ? capacity
            : int.MaxValue;

    public static Payload Write(int capacity, Payload content) => new(
        default,
        [.. content.Headers, new(Header, capacity.ToString(CultureInfo.InvariantCulture))]);
}
