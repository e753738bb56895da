using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Gossip.Actors.Features.Tracing;

/// <summary>Reads the full name of a slot: <see cref="Dot.Name"/>.</summary>
internal static class SlotName
{
    public static bool TryParse(string name, out Dot dot)
    {
        dot = default;
        if (name.Split('#') is not [var first, var second]
            || !TryParseLog(first, out var log)
            || !long.TryParse(
                second, NumberStyles.None, CultureInfo.InvariantCulture, out var seq)
            || seq is < 1 or > Dot.SeqMax)
        {
            return false;
        }

        dot = new(log, seq);
        return true;
    }

    private static bool TryParseLog(string name, [NotNullWhen(true)] out LogId? log)
    {
        log = null;
        var parts = name.Split('/');
        var invitation = InvitationId.None;
        if (parts.Length is not (2 or 3)
            || !Did.TryParse(parts[0], out var author, out _)
            || !ulong.TryParse(
                parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture,
                out var incarnation)
            || (parts.Length == 3 && !TryParseInvitation(parts[2], out invitation)))
        {
            return false;
        }

        log = new(author, incarnation, invitation);
        return true;
    }

    private static bool TryParseInvitation(string text, out InvitationId invitation)
    {
        var (parts, seq, id) = (text.Split('-'), 0L, EntryId.None);
        var isOne = parts.Length == 2
            && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out seq)
            && EntryId.TryParse(parts[1], out id);
        invitation = new(seq, id);
        return isOne;
    }
}
