using System.Diagnostics;

namespace Gossip.Actors.Platform.Telemetry;

/// <summary>
/// Writes the baggage of a span into the W3C trace state of a message, as members of the form
/// <c>gossip-N=KEY:VALUE</c>. A header of its own would count as content on the nodes of older
/// releases, which would then refuse a retry, and compute another key for the inbox.
/// </summary>
internal static class MessageBaggage
{
    public const string LossWarning =
        "A message was sent without some of its baggage. It can have 16 items of up to 256 "
        + "characters, and 1,024 characters in all, if its entry has room. Put larger data into "
        + "the message or its headers.";

    private const string Prefix = "gossip-";

    /// <summary>The limit of W3C Trace Context, which drops the last members first.</summary>
    private const int MembersMax = 32;

    private const int ItemsMax = MembersMax / 2;

    /// <summary>The limit of W3C Trace Context for the value of a member.</summary>
    private const int ItemLengthMax = 256;

    /// <summary>Baggage is stored with every message, and a client can choose it.</summary>
    private const int LengthMax = 1024;

    /// <summary>Returns the trace state with a span's baggage; null if it has none.</summary>
    /// <param name="span">The span whose context a message gets.</param>
    /// <param name="isIncomplete">Whether a limit has kept an item out.</param>
    public static string? StateOf(Activity span, out bool isIncomplete)
    {
        isIncomplete = false;
        if (!span.Baggage.Any() || !IsPropagated(span))
        {
            return null;
        }

        List<string> members = [];
        var room = LengthMax;

        // The first item of a key is the one that GetBaggageItem returns.
        foreach (var (key, value) in span.Baggage.DistinctBy(item => item.Key))
        {
            var item = $"{Uri.EscapeDataString(key)}:{Uri.EscapeDataString(value ?? "")}";
            var fits = members.Count < ItemsMax && item.Length <= Math.Min(room, ItemLengthMax);
            isIncomplete |= !fits;
            if (fits)
            {
                members.Add($"{Prefix}{members.Count}={item}");
                room -= item.Length;
            }
        }

        return Join(members.Concat(OthersIn(span.TraceStateString)));
    }

    /// <summary>Gives a span the baggage in the trace state of a message.</summary>
    public static void Restore(Activity span, string state)
    {
        // A span lists the item first that was added last.
        foreach (var member in MembersOf(state).Where(IsItem).Take(ItemsMax).Reverse())
        {
            if (member.Split(['=', ':']) is [_, var key, var value])
            {
                span.SetBaggage(Uri.UnescapeDataString(key), Uri.UnescapeDataString(value));
            }
        }
    }

    /// <summary>Returns a trace state without its baggage, which exporters must not get.</summary>
    public static string? RemoveFrom(string? state) =>
        state is null ? null : Join(OthersIn(state));

    /// <summary>An application can choose a propagator that keeps baggage in its process.</summary>
    private static bool IsPropagated(Activity span)
    {
        var isFound = false;
        DistributedContextPropagator.Current.Inject(
            span, null, (_, name, _) => isFound |= name is "baggage" or "Correlation-Context");
        return isFound;
    }

    private static string? Join(IEnumerable<string> members) =>
        string.Join(',', members.Take(MembersMax)) is { Length: > 0 } state ? state : null;

    private static string[] MembersOf(string? state) =>
        state?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        ?? [];

    private static IEnumerable<string> OthersIn(string? state) =>
        MembersOf(state).Where(member => !IsItem(member));

    private static bool IsItem(string member) =>
        member.StartsWith(Prefix, StringComparison.Ordinal);
}
