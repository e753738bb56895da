using System.Net;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Import;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>Imports a text on an imaginary machine, and reads the result as a node does.</summary>
internal sealed class ImportRun : IMachine
{
    public MosquittoPaths Paths { get; } = new("/work dir");

    public bool HasIPv6 { get; init; }

    public Dictionary<string, string> Files { get; } = [];

    public static ImportedConfiguration Of(string text) => new ImportRun().Import(text);

    /// <summary>Fails if a node would not accept the text.</summary>
    public static Settings Read(string hocon)
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, hocon);
        var result =
            ConfigurationLayers.Read(NodeRole.Seed, path, new Dictionary<string, string>(), []);
        File.Delete(path);
        return result.Checked().Settings;
    }

    public static string[] AddressesOf(ImportedConfiguration imported) =>
        (string[])imported.Settings.Single(setting => setting.Key == "mqtt.listen").Value;

    /// <summary>Returns the line and the name of each setting with a note of this kind.</summary>
    public static string[] NotesOf(ImportedConfiguration imported, ImportNoteKind kind) =>
    [
        .. imported.Notes.Where(note => note.Kind == kind && note.Line is not null)
            .Select(note => $"{note.Line} {note.Setting}").Distinct(),
    ];

    /// <summary>A semicolon separates lines too.</summary>
    public ImportedConfiguration Import(string text)
    {
        var lines = MosquittoParser.Parse("m.conf", text.Replace(';', '\n'));
        var imported = ConfigurationMapping.Map(new("m.conf", lines, _ => []), this);
        Read(ImportWriter.Write(imported));
        return imported;
    }

    public IReadOnlyList<IPAddress> Resolve(string host) => host switch
    {
        "localhost" => [IPAddress.Loopback, IPAddress.IPv6Loopback],
        "broker.example.org" => [IPAddress.Parse("192.0.2.7")],
        _ => [],
    };

    public string? ReadText(string path) => Files.GetValueOrDefault(path);

    public IReadOnlyList<string>? ListFiles(string directory) =>
        [.. Files.Keys.Where(path => path.StartsWith($"{directory}/", StringComparison.Ordinal))];

    public IReadOnlyList<FileFinding> Inspect(string setting, string path, string? partner) => [];

    public bool? CompletesChain(string authorities, string certificate) => false;

    /// <summary>A list of IANA names stands for itself, and any other is invalid.</summary>
    public IReadOnlyList<string>? ListCipherSuites(string list) =>
        list.StartsWith("TLS_", StringComparison.Ordinal) ? list.Split(':') : null;
}
