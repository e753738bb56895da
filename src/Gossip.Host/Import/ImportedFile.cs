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

        var path = line.ToPath(machine.Paths);
        if (path != line.Value && machine.Paths.Mounts is [])
        {
            notes.Remark(line,
                $"The relative path was resolved to {path}. If Mosquitto runs in another "
                + "directory, import from there.");
        }

        foreach (var finding in machine.Inspect(line.Name, path, partner))
        {
            notes.Add(line, finding);
        }

        return path;
    }
}
