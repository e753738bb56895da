using Gossip.Host.Contracts;
using Gossip.Mqtt.Transport;

namespace Gossip.Host.Import;

/// <summary>Carries over the server's certificate, the versions of TLS and the cipher suites.
/// </summary>
internal sealed class TlsMapping(IMachine machine, ImportNotes notes)
{
    /// <summary>Returns the settings that the listeners with TLS share.</summary>
    public IEnumerable<ImportedSetting> Map(MosquittoSection[] listeners) =>
        listeners is [] ? [] : [.. MapCertificate(listeners), .. MapVersion(listeners)];

    /// <summary>Returns the value of extra-ciphers for a listener with TLS, or null.</summary>
    public string? MapCiphers(MosquittoSection listener)
    {
        if (listener["ciphers_tls1.3"] is { } modern
            && modern.Value.Contains("_CCM_", StringComparison.Ordinal))
        {
            notes.ReportLoss(modern, "Devices that have only AES-CCM cannot use TLS 1.3.");
        }

        if (listener["tls_version"]?.Word is "tlsv1.3")
        {
            return null;
        }

        if (listener["ciphers"] is not { } line)
        {
            return ExtraCipherSuites.LegacyName;
        }

        if (machine.ListCipherSuites(line.Value) is not { } suites)
        {
            notes.ReportLoss(line,
                "Devices with older cipher suites cannot connect, because the program openssl is "
                + "missing or cannot read this list. Install it and import again, or add "
                + "extra-ciphers=legacy to the query of the address.");
            return null;
        }

        NoteUnsupported(line, suites);
        return ExtraCipherSuites.ListFor(suites);
    }

    private void NoteUnsupported(MosquittoLine line, IReadOnlyList<string> suites)
    {
        if (suites.FirstOrDefault(suite => !ExtraCipherSuites.IsSupported(suite)) is not { } first)
        {
            return;
        }

        if (suites.Any(ExtraCipherSuites.IsSupported))
        {
            notes.Remark(line,
                $"The node lacks some of these suites, such as {first}. A device needs one whose "
                + "key exchange is ECDHE or RSA.");
        }
        else
        {
            notes.ReportLoss(line, $"The node has none of these suites, such as {first}.");
        }
    }

    private IEnumerable<ImportedSetting> MapCertificate(MosquittoSection[] listeners)
    {
        var key = ImportedFile.PathOf(listeners[0]["keyfile"], machine, notes)!;
        var certificate = ImportedFile.PathOf(listeners[0]["certfile"], machine, notes, key)!;
        yield return new("mqtt.certificate", certificate);
        yield return new("mqtt.certificate-key", key);
        if (FindIssuers(listeners, certificate) is { } issuers)
        {
            yield return new("mqtt.certificate-issuers", issuers);
        }
    }

    /// <summary>Mosquitto completes the server's chain from cafile and capath.</summary>
    private string? FindIssuers(MosquittoSection[] listeners, string certificate)
    {
        var sources = listeners.SelectMany(at => new[] { at["cafile"], at["capath"] })
            .OfType<MosquittoLine>()
            .ToLookup(line => machine.CompletesChain(line.ToPath(machine.Paths), certificate));
        if (sources[true].FirstOrDefault() is { } source)
        {
            return source.ToPath(machine.Paths);
        }

        foreach (var line in sources[null])
        {
            notes.Add(line, new(ImportNoteKind.UnusableFile,
                $"{line.ToPath(machine.Paths)} cannot be read, and clients may need the issuers of "
                + "the server's certificate from it."));
        }

        return sources[null].FirstOrDefault()?.ToPath(machine.Paths);
    }

    private IEnumerable<ImportedSetting> MapVersion(MosquittoSection[] listeners)
    {
        var versions = listeners.Select(listener => listener["tls_version"]).OfType<MosquittoLine>()
            .ToLookup(line => line.ToChoice("tlsv1.3", "tlsv1.2", "tlsv1.1", "tlsv1"));
        foreach (var line in versions["tlsv1.1"].Concat(versions["tlsv1"]))
        {
            notes.ReportLoss(line, "Devices without TLS 1.2 or later cannot connect.");
        }

        if (versions["tlsv1.3"].ToArray() is [var strictest, ..] all)
        {
            yield return new("mqtt.tls-version", "1.3");
            if (all.Length < listeners.Length)
            {
                notes.ReportLoss(strictest,
                    "The node requires TLS 1.3 at all addresses, so devices with TLS 1.2 cannot "
                    + "use the other listeners. To admit them everywhere, remove this line.");
            }
        }
    }
}
