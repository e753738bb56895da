using Gossip.Host.Contracts;

namespace Gossip.Host.Import;

/// <summary>The result of an import.</summary>
/// <param name="Source">The path of mosquitto.conf.</param>
/// <param name="Settings">The node's settings, in the order in which they are written.</param>
/// <param name="Notes">What was not carried over, and what differs.</param>
/// <param name="NeedsToken">Whether the settings name a token file.</param>
internal sealed record ImportedConfiguration(
    string Source, IReadOnlyList<ImportedSetting> Settings, ImportNote[] Notes, bool NeedsToken)
{
    public bool IsComplete => !Has(ImportNoteKind.LeftOut) && !Has(ImportNoteKind.UnusableFile)
        && !Has(ImportNoteKind.StopsWorking);

    public bool Has(ImportNoteKind kind) => Notes.Any(note => note.Kind == kind);
}

/// <summary>A setting of the node.</summary>
/// <param name="Key">The path below gossip, such as mqtt.listen.</param>
/// <param name="Value">A text, a list of texts, a switch or a number.</param>
/// <param name="Comment">Why it is set, if Mosquitto has no such setting.</param>
internal sealed record ImportedSetting(string Key, object Value, string? Comment = null);
