using System.Buffers;
using Gossip.Actors.Storage;

namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Reads configuration files with their includes, merges them, and collects the errors of all.
/// </summary>
/// <param name="resources">Opens files that are part of the program, or returns null.</param>
internal sealed class HoconReader(Func<string, Stream?> resources)
{
    private const string JavaProperties = ".properties";

    // .properties files are looked for only to refuse them: ignoring one would go unnoticed.
    private static readonly string[] Extensions = [".json", ".conf", JavaProperties];

    private readonly List<HoconException> _errors = [];
    private readonly List<string> _missing = [];
    private readonly HashSet<(HoconSource Source, int Line)> _linesInError = [];
    private readonly Stack<string> _open = new();
    private int _files;

    public IReadOnlyList<HoconException> Errors => _errors;

    /// <summary>Includes that found no file, which the specification allows.</summary>
    public IReadOnlyList<string> Missing => _missing;

    /// <summary>Adds the first error of a line; later ones in it are mostly consequences.</summary>
    public void Report(HoconException error)
    {
        if (error.Message.Length > 0 && _errors.Count < HoconLimits.ErrorsMax
            && _linesInError.Add((error.Location.Source, error.Location.Line)))
        {
            _errors.Add(error);
        }
    }

    /// <summary>Adds an error even if its line has others already.</summary>
    public void Add(HoconException error)
    {
        if (_errors.Count < HoconLimits.ErrorsMax)
        {
            _errors.Add(error);
        }
    }

    /// <summary>Parses a text. Includes in it are relative to the current directory.</summary>
    public HoconNode.Object ReadText(HoconSource source, string text) =>
        Parse(source, text, [], "") is { } root ? root : new(new(source, 1, 1));

    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to the file is denied.</exception>
    public HoconNode.Object ReadFile(string path)
    {
        var start = new SourceLocation(new(path), 1, 1);
        using var stream = File.OpenRead(path);
        return ReadStream(stream, path, start, []) ?? new(start);
    }

    private HoconNode.Object? ReadStream(
        Stream stream, string path, SourceLocation location, string[] includedAt)
    {
        var source = new HoconSource(path);
        if (++_files > HoconLimits.FilesMax)
        {
            throw new HoconException(location,
                $"More than {HoconLimits.FilesMax} files are included. Include fewer files.");
        }

        // One byte more than allowed is read, to detect large files and endless devices.
        var bytes = ArrayPool<byte>.Shared.Rent(HoconLimits.FileBytesMax + 1);
        _open.Push(Path.GetFullPath(path));
        try
        {
            var count = stream.ReadAtLeast(
                bytes, HoconLimits.FileBytesMax + 1, throwOnEndOfStream: false);
            return Text(source, bytes[..count]) is { } text
                ? Parse(source, text, includedAt, Path.GetDirectoryName(path) ?? "")
                : null;
        }
        finally
        {
            _open.Pop();
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    private string? Text(HoconSource source, byte[] bytes)
    {
        if (source.Name.EndsWith(JavaProperties, StringComparison.Ordinal))
        {
            Report(new(new(source, 1, 1),
                "The .properties format is not supported. Write the settings into a .conf file."));
            return null;
        }

        if (bytes.Length > HoconLimits.FileBytesMax)
        {
            Report(new(new(source, 1, 1),
                $"The file has more than {HoconLimits.FileBytesMax} bytes. Check that it is a "
                + "configuration file, or split it and include the parts."));
            return null;
        }

        try
        {
            return SavedText.Decode(bytes);
        }
        catch (UndecodableTextException e)
        {
            Report(new(new(source, e.Line, 1), $"This line {e.Cause}. Save the file as UTF-8."));
            return null;
        }
    }

    private HoconNode.Object? Parse(
        HoconSource source, string text, string[] includedAt, string directory)
    {
        var root = new Parser(
            new(Lexer.Read(source, text, Report)), includedAt, Report,
            (include, target, at) => Include(include, target, at, directory)).Read();
        if (root is HoconNode.Object settings)
        {
            return settings;
        }

        Report(new(root.Location,
            "The file contains a list. Expected settings in the form KEY = VALUE."));
        return null;
    }

    /// <summary>Includes this very file, or else all with an extension: HOCON over JSON.</summary>
    private void Include(
        IncludeStatement include, HoconNode.Object target, string[] at, string directory)
    {
        var path = include.IsResource ? include.Name : Path.Combine(directory, include.Name);
        var isFound = IsIncluded(path);
        foreach (var extension in isFound ? [] : Extensions)
        {
            isFound |= IsIncluded(path + extension);
        }

        if (!isFound)
        {
            Miss(include, path);
        }

        bool IsIncluded(string name)
        {
            using var stream = include.IsResource
                ? resources(name)
                : OpenIncluded(name, include.Location);
            if (stream is not null)
            {
                ThrowIfOpen(name, include.Location);
                target.AssignAll(ReadStream(stream, name, include.Location, at)
                    ?? new(include.Location));
            }

            return stream is not null;
        }
    }

    private void Miss(IncludeStatement include, string path)
    {
        if (!include.IsResource && Directory.Exists(path))
        {
            throw new HoconException(include.Location,
                $"'{path}' is a directory. Include its files by name.");
        }

        if (include.IsRequired)
        {
            throw new HoconException(include.Location, include.IsResource
                ? $"The required resource '{include.Name}' is not part of this program."
                : $"The required file '{include.Name}' does not exist next to this file. Create "
                    + "it, or remove required().");
        }

        if (_missing.Count < HoconLimits.ErrorsMax)
        {
            _missing.Add(
                $"{include.Location}: this include matches no file: '{path}' does not exist, with "
                + "or without .conf or .json.");
        }
    }

    private void ThrowIfOpen(string path, SourceLocation location)
    {
        if (_open.Contains(Path.GetFullPath(path)))
        {
            var cycle = _open.Reverse().Append(Path.GetFullPath(path)).Select(Path.GetFileName);
            throw new HoconException(location,
                $"The includes form a cycle: {string.Join(" → ", cycle)}. Remove one of them.");
        }
    }

    /// <summary>Opens an included file; null when it does not exist.</summary>
    private static Stream? OpenIncluded(string path, SourceLocation location)
    {
        try
        {
            // Empty files are not opened: pipes and terminals have length 0, too, and would block.
            var file = new FileInfo(path);
            return !file.Exists ? null
                : file.Length == 0 ? Stream.Null
                : file.OpenRead();
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new HoconException(
                location, $"{e.Message} Make the file readable, or include another one.");
        }
    }
}
