using Gossip.Host.Contracts;

namespace Gossip.Host.Import;

/// <summary>Collects what the user must know about an import. It never quotes a value that could
/// be a secret.</summary>
internal sealed class ImportNotes(MosquittoConfiguration source)
{
    private readonly List<(MosquittoLine? Line, ImportNoteKind Kind, string Reason)> _notes = [];

    /// <summary>Notes why a listener is not in the result.</summary>
    public void LeaveOut(MosquittoLine? line, string reason) =>
        _notes.Add((line, ImportNoteKind.LeftOut, reason));

    public void Add(MosquittoLine line, FileFinding finding) =>
        _notes.Add((line, finding.Kind, finding.Text));

    /// <summary>Notes something that works with Mosquitto, but not with the node.</summary>
    public void ReportLoss(MosquittoLine line, string reason) =>
        _notes.Add((line, ImportNoteKind.StopsWorking, reason));

    /// <summary>Notes a risk that the node inherits from Mosquitto.</summary>
    public void Warn(MosquittoLine? line, string risk) =>
        _notes.Add((line, ImportNoteKind.Warning, risk));

    /// <summary>Notes a setting that is not in the result.</summary>
    public void Drop(MosquittoLine line, string reason) =>
        _notes.Add((line, ImportNoteKind.Dropped, reason));

    /// <summary>Notes a difference, or something that the user has to do.</summary>
    public void Remark(MosquittoLine? line, string text) =>
        _notes.Add((line, ImportNoteKind.Remark, text));

    /// <summary>Returns the notes by kind, and within a kind in the order of their lines.</summary>
    public ImportNote[] ToArray() =>
    [
        .. from note in _notes.Distinct()
           orderby note.Kind, note.Line is null ? int.MaxValue : source.Lines.IndexOf(note.Line)
           select new ImportNote(
               note.Kind, note.Line?.File ?? source.File, note.Line?.Number, note.Line?.Name,
               note.Reason),
    ];
}
