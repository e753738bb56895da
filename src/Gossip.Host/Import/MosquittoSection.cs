namespace Gossip.Host.Import;

/// <summary>The settings of one Mosquitto listener, or those of the whole broker.</summary>
internal sealed class MosquittoSection
{
    public List<MosquittoLine> Lines { get; } = [];

    /// <summary>Returns the last line with this name, because it replaces earlier ones.</summary>
    public MosquittoLine? this[string name] => Lines.FindLast(line => line.Name == name);

    /// <summary>The line that stands for a listener in messages.</summary>
    public MosquittoLine? Start =>
        this["listener"] ?? this["port"] ?? this["bind_address"] ?? Lines.FirstOrDefault();

    public bool IsOn(string name) => this[name]?.ToSwitch() == true;
}
