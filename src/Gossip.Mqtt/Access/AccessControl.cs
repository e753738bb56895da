using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Access;

/// <summary>
/// Holds what the admissions of all connections share, and reviews them when a file has changed.
/// Thread-safe.
/// </summary>
internal sealed class AccessControl
{
    private readonly Lock _reloading = new();
    private readonly ConcurrentDictionary<Admission, bool> _admitted = new();
    private readonly AccessFiles _files;
    private readonly ILogger _logger;

    /// <exception cref="GossipException">options-invalid: a file is unusable.</exception>
    public AccessControl(MqttOptions options, TimeProvider time, ILogger logger)
    {
        Options = options;
        Time = time;
        Hashes = new(options);
        _logger = logger;
        _files = new(options);
        foreach (var address in _files.Addresses.Keys)
        {
            WarnOfRisks(address);
        }

        WarnOfLines(_files.All);
    }

    public MqttOptions Options { get; }

    public TimeProvider Time { get; }

    public HashQueue Hashes { get; }

    public bool HasAclFile => _files.Addresses.Values.Any(rules => rules.Acl is not null);

    /// <summary>The ACL files do not apply to a client to which the callback gives a name.
    /// </summary>
    private bool CallbackNamesClients =>
        Options.Authenticate is not null && Options.HasTokens?.Invoke() != false;

    /// <summary>A connection without a socket counts as one to the first address.</summary>
    public Admission Begin(ClientLink link) => new(
        this, _files.Addresses[link.Address ?? ListenAddress.TryParse(Options.Listen[0])!], link);

    /// <summary>Whether an absent client could return and read a name.</summary>
    public bool CouldRead(ClientKey client, string name)
    {
        var admitting = _files.Addresses.Values.Where(rules => rules.CanAdmit(client)).ToList();
        return admitting is []
            ? CallbackNamesClients
            : admitting.Exists(rules => rules.CouldRead(client, name));
    }

    /// <summary>Whether any client that this listener would admit could read a name.</summary>
    public bool CouldAnyoneRead(string name) => CallbackNamesClients
        || _files.Addresses.Values.Any(rules => rules.CouldAnyoneRead(name));

    public void Watch(Admission admission) => _admitted.TryAdd(admission, true);

    public void Forget(Admission admission) => _admitted.TryRemove(admission, out _);

    public IEnumerable<NodeProblem> FindProblems() => _files.FindProblems(Time.GetUtcNow());

    /// <summary>Reloads changed files, and closes the connections that have lost something.
    /// </summary>
    public void Reload()
    {
        using var scope = _reloading.EnterScope();
        var changed = _files.All.Where(files => files.Reload()).ToList();
        if (changed.Count == 0)
        {
            return;
        }

        changed.ForEach(files => _logger.Reloaded(files.Name));
        WarnOfLines(changed);
        foreach (var admission in _admitted.Keys)
        {
            admission.Review();
        }
    }

    private void WarnOfLines(IEnumerable<WatchedFiles> files)
    {
        foreach (var warning in files.SelectMany(AccessFiles.WarningsOf))
        {
            _logger.LineDoubtful(warning);
        }
    }

    private void WarnOfRisks(ListenAddress address)
    {
        foreach (var risk in address.DescribeRisks())
        {
            _logger.AddressWeakened(risk);
        }

        if (!address.HasTls && !address.IsLoopback)
        {
            _logger.PasswordsUnencrypted(address.Location);
        }
    }
}
