namespace Gossip.Host.Import;

/// <summary>
/// Decides which of Mosquitto's listeners the node gets. One is left out if the node lacks a
/// setting that decides who may connect or which names they may use.
/// </summary>
internal sealed class ListenerMapping(
    MosquittoConfiguration source, IMachine machine, ImportNotes notes)
{
    private readonly AddressMapping _addresses = new(source, machine, notes);

    /// <summary>The first listener with TLS, whose certificate becomes that of the node.</summary>
    private MosquittoSection? _certified;

    public List<ImportedListener> Map() => _addresses.Combine(source.Listeners.SelectMany(Map));

    private IEnumerable<ImportedListener> Map(MosquittoSection listener)
    {
        var protocol = listener["protocol"]?.ToChoice("mqtt", "websockets", "http_api", "mqttsn");
        if (protocol is "http_api" or "mqttsn")
        {
            notes.ReportLoss(
                listener.Start!, $"The node has no listener for the protocol {protocol}.");
            return [];
        }

        var mapping = new AccessMapping(source, listener, machine, notes);
        (MosquittoLine?, string)[] obstacles =
            [.. FindObstacles(listener), .. mapping.FindObstacles()];
        if (obstacles.Length > 0)
        {
            return LeaveOut(listener, obstacles);
        }

        if (_addresses.Find(listener) is not [_, ..] endPoints)
        {
            return LeaveOut(listener, (listener.Start, "Its host has no usable address."));
        }

        if (mapping.Map() is not { } access)
        {
            return LeaveOut(listener, mapping.ExplainNobody());
        }

        _certified ??= mapping.HasTls ? listener : null;
        var scheme = (protocol is "websockets" ? "ws" : "mqtt") + (mapping.HasTls ? "s" : "");
        var ciphers = mapping.HasTls ? new TlsMapping(machine, notes).MapCiphers(listener) : null;
        return endPoints.Select(
            at => new ImportedListener(listener, scheme, at, access) { ExtraCiphers = ciphers });
    }

    private IEnumerable<(MosquittoLine?, string)> FindObstacles(MosquittoSection listener)
    {
        foreach (var line in source.Broker.Lines.Concat(listener.Lines))
        {
            var setting = MosquittoSettings.Of(line);
            if (setting.Restricts && setting.ReasonFor(line) is { } reason)
            {
                yield return (line, reason);
            }
        }

        foreach (var line in source.Ambiguous)
        {
            yield return (line,
                "Mosquitto 2.0 and 2.1 apply this setting to different listeners. Replace port and "
                + "bind_address with listener.");
        }

        if (AddressMapping.PortOf(listener) == 0)
        {
            yield return (listener.Start, "The node does not listen on Unix sockets.");
        }

        if (listener["certfile"] is { } own && _certified?["certfile"] is { } first
            && own.ToPath(machine.Paths) != first.ToPath(machine.Paths))
        {
            yield return (own, $"The node has one certificate for all addresses, {first.Value}.");
        }
    }

    private ImportedListener[] LeaveOut(
        MosquittoSection listener, params (MosquittoLine? Line, string Reason)[] obstacles)
    {
        var port = AddressMapping.PortOf(listener);
        var name = port == 0 ? "The listener on a Unix socket" : $"The listener on port {port}";
        foreach (var (line, reason) in obstacles)
        {
            notes.LeaveOut(line, $"{name} is left out. {reason}");
        }

        return [];
    }
}
