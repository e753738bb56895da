namespace Gossip.Host.Import;

/// <summary>A file of Mosquitto that the node reads where it is.</summary>
internal static class ImportedFile
{
    /// <summary>Returns the absolute path, and notes what keeps a node from using it.</summary>
    public static string? PathOf(
        MosquittoLine? line, IMachine machine, ImportNotes notes, string? partner = null)
    {
        if (line is null)
        {
            return null;
        }

        var path = line.ToPath(machine.WorkingDirectory);
        if (path != line.Value)
        {
            notes.Remark(line,
                $"The relative path was resolved to {path}. If Mosquitto runs in another "
                + "directory, import from there.");
        }

        if (machine.FindProblem(line.Name, path, partner) is { } problem)
        {
            notes.RejectFile(line, problem);
        }

        return path;
    }
}
