using Gossip.Actors.Api.Packages.Files;
using Gossip.Host.Output;

namespace Gossip.Host.Import;

/// <summary>Reads a mosquitto.conf and the files that it includes.</summary>
internal static class MosquittoFiles
{
    private const string Extension = ".conf";

    /// <summary>It is a hundred times Mosquitto's annotated example, so more is another file.
    /// </summary>
    private const int BytesMax = 4 << 20;

    /// <exception cref="CommandException">usage: a file is unreadable or invalid.</exception>
    public static MosquittoConfiguration Read(string path, MosquittoPaths paths) =>
        new(path, Parse(path), line => Include(line, paths));

    private static IReadOnlyList<MosquittoLine> Parse(string path)
    {
        try
        {
            var source = FileSet.Of(path) with { BytesMax = BytesMax };
            return MosquittoParser.Parse(path, source.ReadAll()[0].ReadText());
        }
        catch (Exception e) when (
            e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CommandException.Usage(Directory.Exists(path)
                ? $"'{path}' is a directory. Specify the file mosquitto.conf."
                : $"The file '{path}' cannot be read: {e.Message}");
        }
    }

    private static IReadOnlyList<MosquittoLine>[] Include(
        MosquittoLine line, MosquittoPaths paths)
    {
        try
        {
            return
            [
                .. Directory.GetFiles(line.ToPath(paths))
                    .Where(IsIncluded)
                    .OrderBy(SortKey, StringComparer.Ordinal)
                    .Select(Parse),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw line.Error(
                $"The directory of include_dir cannot be read: {e.Message} "
                + MosquittoPaths.Advice);
        }
    }

    private static bool IsIncluded(string path) =>
        path.EndsWith(Extension, StringComparison.Ordinal) && Path.GetFileName(path) != Extension;

    /// <summary>Mosquitto orders each character as A, a, B, b before it looks at the next.
    /// </summary>
    private static string SortKey(string path) => string.Concat(
        path.Select(c => $"{(char.IsAsciiLetterLower(c) ? char.ToUpperInvariant(c) : c)}{c}"));
}
