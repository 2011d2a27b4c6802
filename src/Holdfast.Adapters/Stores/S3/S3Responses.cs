using System.Globalization;
using System.Xml;
using System.Xml.Linq;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>Reads answers of the server.</summary>
internal static class S3Responses
{
    /// <summary>Options of the XML reader. Names in answers can contain characters that XML does not allow.</summary>
    public static XmlReaderSettings Settings { get; } = new() { CheckCharacters = false, IgnoreWhitespace = true, IgnoreComments = true };

    /// <summary>Reads an XML answer.</summary>
    /// <exception cref="XmlException">The answer is not valid XML, or incomplete.</exception>
    public static XElement Read(string text)
    {
        // During long operations, servers send spaces to keep the connection open.
        using var reader = XmlReader.Create(new StringReader(text.TrimStart()), Settings);
        return XElement.Load(reader);
    }

    /// <summary>Reads the metadata of an object from the headers of an answer.</summary>
    /// <param name="key">The object.</param>
    /// <param name="response">The answer.</param>
    /// <param name="offset">Position in the object where the body of the answer begins.</param>
    public static ObjectHead Head(string key, HttpResponseMessage response, long offset = 0)
    {
        var words = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            if (ObjectHeaders.WordOf(name, values.ToString()) is { } word) words[word] = values.ToString();
        }
        var content = response.Content.Headers;
        var size = offset + (content.ContentLength ?? throw new IOException("the response has no Content-Length"));
        return new ObjectHead(key, size, ETag(response), content.LastModified
            ?? DateTimeOffset.UnixEpoch, words)
        {
            HasMd5 = HasMd5(response),
            HasTags = Header(response, "x-amz-tagging-count") is { Length: > 0 } and not "0",
            Version = Header(response, "x-amz-version-id"),
            IsArchived = IsArchived(response),
            IsInArchiveTier = Header(response, "x-amz-archive-status") is not null,
        };
    }

    /// <summary>Whether objects of a storage class must be retrieved before they can be read.</summary>
    public static bool IsArchive(string? storageClass) => storageClass is "GLACIER" or "DEEP_ARCHIVE";

    // A retrieved object can be read until its copy expires. The second header is that of the archive tiers of INTELLIGENT_TIERING.
    private static bool IsArchived(HttpResponseMessage response) =>
        (IsArchive(Header(response, "x-amz-storage-class")) || Header(response, "x-amz-archive-status") is not null)
        && Header(response, "x-amz-restore")?.Contains("ongoing-request=\"false\"", StringComparison.Ordinal) is not true;

    /// <summary>The ETag in an answer, without quotes; empty if there is none.</summary>
    public static string ETag(HttpResponseMessage response) => ObjectMetadata.Bare(Header(response, "ETag") ?? "");

    /// <summary>The value of a header; null if it is missing.</summary>
    public static string? Header(HttpResponseMessage response, string name) => response.Headers.NonValidated.TryGetValues(name, out var values) ? values.ToString() : null;

    /// <summary>The text of a child element; empty if it is missing.</summary>
    public static string ChildText(this XElement answer, string name) => answer.Child(name)?.Value ?? "";

    /// <summary>A child element; null if it is missing. Only some servers use an XML namespace.</summary>
    public static XElement? Child(this XElement answer, string name) => answer.Elements().FirstOrDefault(element => element.Name.LocalName == name);

    /// <summary>All child elements with a name.</summary>
    public static IEnumerable<XElement> All(this XElement answer, string name) => answer.Elements().Where(element => element.Name.LocalName == name);

    /// <summary>The number in a child element; 0 if it is missing.</summary>
    public static long Number(this XElement answer, string name) =>
        answer.ChildText(name) is { Length: > 0 } text ? long.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture) : 0;

    /// <summary>The time in a child element; 1970 if it is missing.</summary>
    public static DateTimeOffset Moment(this XElement answer, string name) => Moment(answer.ChildText(name));

    /// <summary>Reads a time; 1970 if the text is empty.</summary>
    public static DateTimeOffset Moment(string text) =>
        text.Length == 0 ? DateTimeOffset.UnixEpoch : DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    // The ETag of objects with server-side encryption, or of several parts, is not an MD5.
    private static bool HasMd5(HttpResponseMessage response) =>
        ETag(response) is { Length: 32 } etag && etag.All(char.IsAsciiHexDigit)
            && !(Header(response, "x-amz-server-side-encryption")?.StartsWith("aws:", StringComparison.Ordinal) ?? false)
        && Header(response, "x-amz-server-side-encryption-customer-algorithm") is null;
}

/// <summary>Reads a page of a listing while it is being received. A page has up to a thousand objects.</summary>
internal static class S3Page
{
    /// <summary>Reads a page.</summary>
    /// <exception cref="XmlException">The page is invalid or incomplete.</exception>
    public static ListedPage Read(Stream text)
    {
        using var xml = XmlReader.Create(text, S3Responses.Settings);
        xml.MoveToContent();
        if (xml.LocalName != "ListBucketResult") throw new XmlException($"expected a listing, received '{xml.LocalName}'");
        var (objects, more, isEncoded, token) = (new List<ListedObject>(), false, false, "");
        foreach (var name in Elements(xml))
        {
            switch (name)
            {
                case "Contents": objects.Add(Object(xml)); break;
                case "IsTruncated": more = xml.ReadElementContentAsString() == "true"; break;
                case "NextContinuationToken": token = xml.ReadElementContentAsString(); break;
                case "EncodingType": isEncoded = xml.ReadElementContentAsString() == "url"; break;
                default: xml.Skip(); break;
            }
        }
        return new ListedPage(isEncoded ? objects.ConvertAll(found => found with { Key = Decoded(found.Key) }) : objects, more, token);
    }

    /// <summary>Decodes a key. In answers, spaces are encoded as plus signs, and plus signs are escaped.</summary>
    public static string Decoded(string key) => Uri.UnescapeDataString(key.Replace('+', ' '));

    private static ListedObject Object(XmlReader xml)
    {
        var (key, size, etag, modified, storage) = ("", 0L, "", "", "");
        foreach (var name in Elements(xml))
        {
            switch (name)
            {
                case "Key": key = xml.ReadElementContentAsString(); break;
                case "Size": size = xml.ReadElementContentAsLong(); break;
                case "ETag": etag = xml.ReadElementContentAsString(); break;
                case "LastModified": modified = xml.ReadElementContentAsString(); break;
                case "StorageClass": storage = xml.ReadElementContentAsString(); break;
                default: xml.Skip(); break;
            }
        }
        return new ListedObject(key, size, ObjectMetadata.Bare(etag), S3Responses.Moment(modified)) { IsArchived = S3Responses.IsArchive(storage) };
    }

    /// <summary>The names of the child elements. The caller reads or skips each of them.</summary>
    private static IEnumerable<string> Elements(XmlReader xml)
    {
        var isEmpty = xml.IsEmptyElement;
        xml.ReadStartElement();
        if (isEmpty) yield break;
        while (xml.NodeType != XmlNodeType.EndElement)
        {
            if (xml.NodeType == XmlNodeType.Element) yield return xml.LocalName;
            // Other nodes are ignored. If the text ends too early, it is incomplete.
            else if (xml.EOF) throw new XmlException("the listing is incomplete");
            else xml.Skip();
        }
        xml.ReadEndElement();
    }
}

/// <summary>A page of a listing.</summary>
/// <param name="Objects">The objects in byte order of their keys.</param>
/// <param name="More">Whether there are more pages.</param>
/// <param name="Token">Continues the listing after this page; empty if the server sends none.</param>
internal readonly record struct ListedPage(IReadOnlyList<ListedObject> Objects, bool More, string Token);

/// <summary>An object in a listing.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Size">Size in bytes.</param>
/// <param name="ETag">Its ETag.</param>
/// <param name="Modified">When it was written.</param>
internal readonly record struct ListedObject(string Key, long Size, string ETag, DateTimeOffset Modified)
{
    /// <summary>Whether it is in an archive storage class.</summary>
    public bool IsArchived { get; init; }
}

/// <summary>An object with its user metadata.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Size">Size in bytes.</param>
/// <param name="ETag">Its ETag.</param>
/// <param name="Modified">When it was written.</param>
/// <param name="Metadata">Its user metadata.</param>
internal sealed record ObjectHead(string Key, long Size, string ETag, DateTimeOffset Modified, IReadOnlyDictionary<string, string> Metadata)
{
    /// <summary>Whether the ETag is MD5 of the content.</summary>
    public bool HasMd5 { get; init; }

    /// <summary>Whether the server reports tags for it.</summary>
    public bool HasTags { get; init; }

    /// <summary>Whether it must be retrieved from an archive storage class before it can be read or copied.</summary>
    public bool IsArchived { get; init; }

    /// <summary>Whether it is in an archive tier of the storage class INTELLIGENT_TIERING.</summary>
    public bool IsInArchiveTier { get; init; }

    /// <summary>The id of its version; null if the bucket keeps no versions, <c>null</c> for objects from before versioning.</summary>
    public string? Version { get; init; }

    /// <summary>Whether this version is read, even if the key has a newer one.</summary>
    public bool IsPinned { get; init; }

    /// <summary>Whether it is a multipart object. Its hash was not known before it was written.</summary>
    public bool IsOfParts => ETag.Contains('-', StringComparison.Ordinal);
}

/// <summary>An uploaded part.</summary>
/// <param name="Number">Its number, from 1 on.</param>
/// <param name="ETag">Its ETag.</param>
/// <param name="Sha256">Base64 SHA-256 of its content, if it was sent to the server; otherwise null.</param>
internal sealed record SentPart(int Number, string ETag, string? Sha256);

/// <summary>A part in the server's list.</summary>
/// <param name="ETag">Its ETag.</param>
/// <param name="Size">Size in bytes.</param>
/// <param name="Sha256">Base64 SHA-256; empty if the server does not store it.</param>
/// <param name="Modified">When it was uploaded.</param>
internal sealed record ListedPart(string ETag, long Size, string Sha256, DateTimeOffset Modified);

/// <summary>An unfinished multipart upload.</summary>
/// <param name="Key">The key of the future object.</param>
/// <param name="Id">Its id.</param>
internal sealed record ListedUpload(string Key, string Id);

/// <summary>The condition for a write.</summary>
/// <param name="ETag">The ETag of the existing object; null if the key must be free.</param>
internal readonly record struct WriteCondition(string? ETag)
{
    /// <summary>
    /// Whether it is meant to fail, and the request is the last on its connection. MinIO closes a connection after such
    /// a refusal without announcing it, so the next request would fail or not, depending on who is faster.
    /// </summary>
    public bool IsTest { get; init; }

    /// <summary>The key must be free.</summary>
    public static WriteCondition Absent => default;

    /// <summary>The key must have an object with this ETag.</summary>
    public static WriteCondition Match(string etag) => new(etag);
}
