using System.Security.Cryptography;
using System.Text;
using System.Xml;
using System.Xml.Linq;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>A request before it is signed.</summary>
/// <param name="method">The HTTP method.</param>
/// <param name="key">The object; empty for the bucket.</param>
internal sealed class S3Request(HttpMethod method, string key)
{
    private static readonly XNamespace Space = "http://s3.amazonaws.com/doc/2006-03-01/";

    // A carriage return in a key must be escaped, otherwise the reader turns it into a line feed.
    private static readonly XmlWriterSettings Settings = new() { Encoding = new UTF8Encoding(false), OmitXmlDeclaration = true, NewLineHandling = NewLineHandling.Entitize };
    private static readonly byte[] NothingsHash = SHA256.HashData([]);
    private readonly SortedDictionary<string, string> _query = new(StringComparer.Ordinal);

    /// <summary>Whether its connection is not used again.</summary>
    public bool ClosesConnection { get; set; }

    /// <summary>The HTTP method.</summary>
    public HttpMethod Method => method;

    /// <summary>The object; empty for the bucket.</summary>
    public string Key => key;

    /// <summary>Its headers, all of which are signed, by name in lower case.</summary>
    public SortedDictionary<string, string> Headers { get; } = new(StringComparer.Ordinal);

    /// <summary>Its body; null for none.</summary>
    public ArraySegment<byte>? Body { get; private set; }

    /// <summary>SHA-256 of the body.</summary>
    public byte[] BodyHash { get; private set; } = NothingsHash;

    /// <summary>Whether the answer describes an object, with or without its content.</summary>
    public bool ReadsObject =>
        (method == HttpMethod.Get || method == HttpMethod.Head)
        && key.Length > 0 && _query.Keys.All(name => name == "versionId");

    /// <summary>The AWS permission that the request needs, for error messages.</summary>
    public string Permission => (method.Method, key) switch
    {
        (_, "") when _query.ContainsKey("uploads") => "s3:ListBucketMultipartUploads",
        (_, "") when _query.ContainsKey("versions") => "s3:ListBucketVersions",
        (_, "") when _query.ContainsKey("versioning") => "s3:GetBucketVersioning",
        (_, "") when _query.ContainsKey("object-lock") => "s3:GetBucketObjectLockConfiguration",
        (_, "") when _query.ContainsKey("lifecycle") => "s3:GetLifecycleConfiguration",
        (_, "") => _query.ContainsKey("delete") ? "s3:DeleteObject" : "s3:ListBucket",
        ("PUT", _) when _query.ContainsKey("tagging") => "s3:PutObjectTagging",
        ("GET", _) when _query.ContainsKey("tagging") => "s3:GetObjectTagging",
        ("GET", _) when _query.ContainsKey("uploadId") => "s3:ListMultipartUploadParts",
        ("DELETE", _) => _query.ContainsKey("uploadId") ? "s3:AbortMultipartUpload" : "s3:DeleteObject",
        ("POST", _) when _query.ContainsKey("restore") => "s3:RestoreObject",
        // Without the second permission, AWS answers a request for a missing object with "forbidden".
        ("GET" or "HEAD", _) => _query.ContainsKey("versionId") ? "s3:GetObjectVersion and s3:ListBucket" : "s3:GetObject and s3:ListBucket",
        _ when Headers.TryGetValue("x-amz-copy-source", out var source) => source.Contains("?versionId=", StringComparison.Ordinal)
            ? "s3:PutObject, s3:PutObjectTagging, s3:GetObjectVersion and s3:GetObjectVersionTagging"
            : "s3:PutObject, s3:PutObjectTagging, s3:GetObject and s3:GetObjectTagging",
        _ => "s3:PutObject",
    };

    /// <summary>The request in its price class. Listings cost as much as writes.</summary>
    public RequestCount Count =>
        method == HttpMethod.Delete || _query.ContainsKey("delete") ? new(Deletes: 1)
        : method == HttpMethod.Put || method == HttpMethod.Post || IsListing ? new(Puts: 1)
        : new(Gets: 1);

    private bool IsListing => _query.ContainsKey("prefix") || _query.ContainsKey("uploadId");

    /// <summary>The escaped query parameters, sorted by name.</summary>
    public string Query => string.Join('&', _query.Select(pair => $"{S3Signature.Escaped(pair.Key)}={S3Signature.Escaped(pair.Value)}"));

    /// <summary>Adds a query parameter.</summary>
    public S3Request WithQuery(string name, string value = "")
    {
        _query[name] = value;
        return this;
    }

    /// <summary>Adds a header if it has a value.</summary>
    /// <param name="name">Its name in lower case.</param>
    /// <param name="value">Its value; null to leave the header out.</param>
    public S3Request WithHeader(string name, string? value)
    {
        if (value is not null) Headers[name] = value;
        return this;
    }

    /// <summary>Adds user metadata, and the headers that are returned with the object.</summary>
    public S3Request WithMetadata(IReadOnlyDictionary<string, string> words)
    {
        foreach (var (word, value) in words) Headers[ObjectHeaders.NameOf(word)] = value;
        return this;
    }

    /// <summary>Sets the body.</summary>
    /// <param name="body">The body. It must not change before the answer is received.</param>
    /// <param name="sha256">Its SHA-256, if known.</param>
    public S3Request WithBody(ArraySegment<byte> body, byte[]? sha256 = null)
    {
        (Body, BodyHash) = (body, sha256 ?? SHA256.HashData(body));
        return this;
    }

    /// <summary>Sets an XML body.</summary>
    public S3Request WithBody(XElement text)
    {
        using var body = new MemoryStream();
        using (var xml = XmlWriter.Create(body, Settings)) text.Save(xml);
        return WithHeader("content-type", "application/xml").WithBody(body.ToArray(), null).WithMd5();
    }

    /// <summary>Adds the MD5 of the body for the server to verify.</summary>
    public S3Request WithMd5()
    {
#pragma warning disable CA5351 // Older servers know no other checksum; the signature covers SHA-256 of the body in addition.
        return WithHeader("content-md5", Convert.ToBase64String(MD5.HashData(Body ?? ArraySegment<byte>.Empty)));
#pragma warning restore CA5351
    }

    /// <summary>Creates an element of an XML body.</summary>
    public static XElement Element(string name, params object[] content) => new(Space + name, content);
}
