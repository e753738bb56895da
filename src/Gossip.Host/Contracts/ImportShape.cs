using System.Text.Json.Serialization;

namespace Gossip.Host.Contracts;

/// <summary>JSON output of <c>gossip mqtt import</c>.</summary>
/// <param name="Complete">Whether the node serves everything that Mosquitto does.</param>
/// <param name="Output">The file that was written, or null.</param>
/// <param name="Configuration">The HOCON text.</param>
/// <param name="Notes">What was not carried over, and what differs.</param>
internal sealed record ImportShape(
    bool Complete, string? Output, string Configuration, ImportNote[] Notes);

/// <summary>A note on a line of Mosquitto's configuration, or on the whole file.</summary>
internal sealed record ImportNote(
    ImportNoteKind Kind, string File, int? Line, string? Setting, string Reason);

[JsonConverter(typeof(JsonStringEnumConverter<ImportNoteKind>))]
internal enum ImportNoteKind
{
    /// <summary>A listener is not in the result.</summary>
    [JsonStringEnumMemberName("left-out")]
    LeftOut,

    /// <summary>A file keeps the node from starting.</summary>
    [JsonStringEnumMemberName("unusable-file")]
    UnusableFile,

    /// <summary>The node starts, but something that Mosquitto does stops working.</summary>
    [JsonStringEnumMemberName("stops-working")]
    StopsWorking,

    /// <summary>The node is as open as Mosquitto, which may not be what the user wants.</summary>
    [JsonStringEnumMemberName("warning")]
    Warning,

    /// <summary>A setting is not in the result.</summary>
    [JsonStringEnumMemberName("dropped")]
    Dropped,

    [JsonStringEnumMemberName("remark")]
    Remark,
}
