# Any card with captions in Latin script. It has no titles, so it applies if no other layout does.
name: captions
fields:
  surname:
    captions: [Surname, Surnames, Last name, Family name, Nom de famille, Familienname, Nachname, Apellido, Apellidos, Primer apellido, Segundo apellido,
      Apellido paterno, Apellido materno, Apelido, Apelidos, Sobrenome, Cognome, Cognoms, Achternaam, Nazwisko, Příjmení, Priezvisko, Priimek, Prezime,
      Nume de familie, Vezetéknév, Családi név, Mbiemri, Mbiemër, Efternamn, Efternavn, Etternavn, Sukunimi, Kenninafn, Eftirnafn, Perekonnanimi, Uzvārds,
      Pavardė, Soyadı, Soyad, Apelyido, Kunjom, Sloinne, Nama keluarga, Familiia, Tegi, Prizvishche]
  given_names:
    captions: [Given name, Given names, First name, First names, Forename, Forenames, Other names, Prénom, Prénoms, Vorname, Vornamen, Nombres, Prenombres,
      Nomes, Nome próprio, Nomes próprios, Voornaam, Voornamen, Imię, Imiona, Jméno, Meno, Ime, Prenume, Utónév, Utóneve, Emri, Emër, Förnamn, Fornavn,
      Fornavne, Etunimi, Etunimet, Eiginnafn, Eiginnöfn, Eesnimi, Eesnimed, Vārds, Vārdi, Vardas, Adı, Mga pangalan, Prenum,
      First and middle names, Imia, Aty]
  name:
    captions: [Name, Names, Full name, Holder's name, Name of holder, Surname and given names, Surname and given name, Family name and given name,
      Family and given name, Name and surname, Nom, Noms, Nom et prénom, Nom et prénoms, Nom complet, Vor- und Nachname,
      Name und Vorname, Surname and first name, Nombre, Nombre completo,
      Apellidos y nombres, Nombres y apellidos, Apellido y nombre, Nome, Nome completo, Cognome e nome, Naam, Imię i nazwisko, Jméno a příjmení,
      Ime i prezime, Ime in priimek, Nume, Nume și prenume, Név, Családi és utónév, Namn, Navn, Nimi, Nafn, Adı Soyadı, Nama, Nama lengkap, Họ và tên,
      Họ tên, Pangalan, 'Last name, first name, middle name']
  birth:
    captions: [Year of birth, YOB,
      Date of birth, Birth date, DOB, Born, Date and place of birth, Place and date of birth, Date de naissance, Né le, Née le, Né(e) le,
      Date de naiss., Date et lieu de naissance, Geburtsdatum, Geburtstag, Geburtstag und -ort, Fecha de nacimiento, Nacimiento, Data de nascimento,
      Data nascimento, Nascimento, Data di nascita, Luogo e data di nascita, Nato il, Geboortedatum, Data urodzenia, Datum narození, Dátum narodenia,
      Datum rojstva, Datum rođenja, Data nașterii, Születési idő, Datëlindja, Data e lindjes, Födelsedatum, Fødselsdato, Syntymäaika, Fæðingardagur,
      Sünniaeg, Dzimšanas datums, Gimimo data, Doğum tarihi, Tanggal lahir, Tempat/Tgl Lahir, Tgl lahir, Tarikh lahir, Ngày sinh, Ngày tháng năm sinh,
      Geburtsort/-datum, Sinh ngày, Petsa ng kapanganakan, Data tat-twelid, Data rozhdeniia, Tugan kuni, Data narodzhennia]
  expiry:
    captions: [Date of expiry, Expiry date, Expiry, Expires, Expires on, Expiration date, Date of expiration, EXP, Exp date, Valid until, Valid till, Valid to,
      Valid thru, Validity, Card expires, Date d'expiration, Date d'expir., Expire le, Valable jusqu'au, Gültig bis, Ablaufdatum, Válido hasta, Validez,
      Fecha de vencimiento, Fecha de caducidad, Fecha de expiración, Vencimiento, Vigencia, Data de validade, Validade, Válido até, Scadenza,
      Data di scadenza, Geldig tot, Vervaldatum, Termin ważności, Data ważności, Platnost do, Dátum platnosti, Velja do, Datum poteka, Vrijedi do, Važi do,
      Valabilitate, Data expirării, Érvényes, Érvényességi idő, Data e skadimit, E vlefshme deri, Giltigt till, Giltig till, Giltigt t.o.m., Sista giltighetsdag,
      Udløbsdato, Gyldig til, Utløpsdato, Voimassa, Viimeinen voimassaolopäivä, Gildir til, Kehtiv kuni, Derīga līdz, Galioja iki, Son geçerlilik,
      Geçerlilik tarihi, Berlaku hingga, Sah sehingga, Có giá trị đến, Ngày hết hạn]
  issued:
    captions: [Date of issue, Issue date, Issuing date, Issued, Issued on, Valid from, Date de délivrance, Délivré le, Ausstellungsdatum, Ausgestellt am,
      Fecha de expedición, Fecha de emisión, Emisión, Data de emissão, Data emissão, Data de expedição, Emissione, Data di rilascio, Datum van afgifte,
      Data wydania, Datum vydání, Dátum vydania, Datum izdaje, Datum izdavanja, Data eliberării, Data emiterii, Kiállítás dátuma, Data e lëshimit,
      Utfärdandedatum, Utfärdat, Udstedelsesdato, Utstedt, Myönnetty, Välja antud, Izdošanas datums, Išdavimo data, Veriliş tarihi, Ngày cấp]
  number:
    captions: [Document No, Document number, Doc. No, Card No, Card N°, Card number, Identity card number, Identity card No, ID card No, ID card number,
      Licence No, Licence number, License No, License number, Permit No, Passport No, Serial No, N° du document, N° de la carte, N° de carte,
      Numéro de la carte, Numéro du document, Carte nationale d'identité N°, Ausweisnummer, Ausweisnr., Dokumentennummer, Dokument Nr., Kartennummer, Karten-Nr.,
      Número de documento, N° de documento, Nº documento, Num soporte, Num soport, IDESP, Numero documento, Documentnummer, Kaartnr., Kaartnummer,
      Seria i numer, Seria i numer dokumentu, Numer dowodu osobistego, Numer dokumentu, Číslo dokladu, Številka dokumenta, Številka izkaznice, Broj osobne iskaznice,
      Broj dokumenta, Serijski broj, Reg. br., Număr document, Nr. document, Seria, Okmányazonosító, Okmányszám, Nr. letërnjoftim, Numri i dokumentit, Kortnummer,
      Kortnr., Dokumentnummer, Kortin numero, Korttinumero, Dokumendi number, Dokumenta Nr., Kortelės Nr., Dokumento Nr., Seri No, Belge No, Nomor kartu]
    anywhere: '[A-Z]{0,2}\d{6,7} ?\([\dA]\)|[A-Z][A-Z0-9]{0,2} ?[A-Z0-9]{4,7}\d[A-Z0-9]{0,2}|\d{3}[. ]?\d{3}[. ]?\d{3}|\d{7,8}'
  personal_number:
    captions: [Personal No, Personal number, Personal code, Personal ID number, ID No, ID number, Identity No, Identity number, Identification number,
      National ID No, National No, National Register N°, NIN, Numéro personnel, N° registre national, Nationalregisternr., Rijksregisternr., DNI, NUIP, RUN,
      CURP, Cédula, CPF, Registro geral, N° ID civil, Codice fiscale, BSN, PESEL, Numer PESEL, Rodné číslo, EMŠO, OIB, JMB, JMBG, CNP, Nr. personal, Numri personal,
      Personnummer, Fødselsnummer, Henkilötunnus, Kennitala, Isikukood, Personas kods, Asmens kodas, T.C. Kimlik No, Số / No, Số định danh cá nhân, PCN]
  sex:
    captions: [Sex, Gender, Sexe, Geschlecht, Sexo, Sesso, Geslacht, Płeć, Pohlaví, Pohlavie, Spol, Pol, Nem, Gjinia, Kön, Kjønn, Sukupuoli, Kyn, Sugu, Dzimums,
      Lytis, Cinsiyeti, Jenis kelamin, Jantina, Giới tính, Kasarian]
  other:
    captions: [
      # Names that are not the holder's present ones.
      Father, Mother, Spouse, Father's name, Mother's name, Name of father, Name of mother, Husband's name, Spouse's name, Parents, Parents' names,
      Parents' given names, Father's given name, Mother's given name, Guardian, S/O, D/O, W/O, Middle name, Gitnang apelyido, Maiden name, Name at birth, Birth name,
      Surname at birth, Family name at birth, Alternate name, Patronymic, Nom du père, Nom de la mère, Nom de naissance, Nom d'usage, Épouse, Geburtsname, Geb.,
      Künstlername, Nombre del padre, Nombre de la madre, Hijo de, Padres, Filiação, Nome do pai, Nome da mãe, Cognome e nome del padre, Imiona rodziców,
      Nazwisko rodowe, Rodné příjmení, Rodné priezvisko, Ime oca, Ime roditelja, Ime jednog roditelja, Prenume părinți, Anyja neve, Anyja születési neve,
      Születési név, Születési családi és utónév, Atësia, Emri i babait, Baba adı, Anne adı, Ana adı, Nama ayah, Nama ibu, Họ tên cha,
      Otchestvo, Akesinin aty, Po batkovi,
      # Places.
      Place of birth, Lieu de naissance, Geburtsort, Lugar de nacimiento, Naturalidade, Local de nascimento, Luogo di nascita, Geboorteplaats, Miejsce urodzenia,
      Místo narození, Miesto narodenia, Kraj rojstva, Mjesto rođenja, Mesto rođenja, Loc naștere, Locul nașterii, Születési hely, Vendlindja, Födelseort, Fødested,
      Syntymäpaikka, Sünnikoht, Doğum yeri, Quê quán, Place of origin, Heimatort, Lieu d'origine, Place of issue, Place of residence, Address, Adresse, Anschrift,
      Domicilio, Dirección, Endereço, Indirizzo, Adres, Adresa, Domiciliu, Alamat, Nơi thường trú, Tirahan, Mesto rozhdeniia,
      # Nationality.
      Nationality, Citizenship, Nationalité, Staatsangehörigkeit, Nationalität, Nacionalidad, Nacionalidade, Cittadinanza, Nationaliteit, Obywatelstwo,
      Státní občanství, Štátne občianstvo, Državljanstvo, Cetățenie, Állampolgárság, Shtetësia, Nationalitet, Medborgarskap, Nasjonalitet, Kansalaisuus,
      Kodakondsus, Pilsonība, Pilietybė, Uyruğu, Kewarganegaraan, Warganegara, Quốc tịch,
      # The rest.
      Signature, Holder's signature, Unterschrift, Firma, Assinatura, Handtekening, Podpis, Potpis, Semnătura, Aláírás, Firma e mbajtësit, Namnteckning, Allkiri,
      Authority, Issuing authority, Issued by, Autorité, Behörde, Autoridad, Autoridade, Autoriteti lëshues, Height, Taille, Größe, Altura, Statura, Lengte, CAN,
      Type of permit, Remarks, Blood type, Marital status, Occupation]
words:
  month_01: [January, janvier, Jänner, enero, janeiro, gennaio, januari, styczeń, leden, siječanj, ianuarie, tammikuu, jaanuar, sausis, Ocak]
  month_02: [February, février, febrero, fevereiro, febbraio, februari, luty, únor, veljača, shkurt, helmikuu, veebruar, vasaris, Şubat, Pebrero]
  month_03: [March, mars, März, Mrz, marzo, março, maart, mrt, marzec, březen, ožujak, martie, maaliskuu, kovas, Maret, Mac]
  month_04: [April, avril, abril, aprile, kwiecień, duben, travanj, prill, huhtikuu, balandis, Nisan]
  month_05: [May, mai, mayo, maio, maggio, mei, maj, květen, svibanj, toukokuu, gegužė, Mayıs]
  month_06: [June, juin, Juni, junio, junho, giugno, czerwiec, iunie, qershor, kesäkuu, juuni, birželis, Haziran, Hunyo]
  month_07: [July, juillet, Juli, julio, julho, luglio, lipiec, iulie, korrik, heinäkuu, juuli, liepa, Temmuz, Hulyo]
  month_08: [August, août, agosto, augustus, sierpień, kolovoz, avgust, gusht, elokuu, Ağustos, Agustus, Ogos]
  month_09: [September, septembre, septiembre, setembro, settembre, wrzesień, září, rujan, szeptember, shtator, syyskuu, Eylül]
  month_10: [October, octobre, Oktober, octubre, outubro, ottobre, październik, říjen, tetor, lokakuu, spalis, Ekim]
  month_11: [November, novembre, noviembre, novembro, noiembrie, studeni, nëntor, lapkritis, Kasım, Nobyembre]
  month_12: [December, décembre, Dezember, diciembre, dezembro, dicembre, desember, grudzień, prosinec, dhjetor, joulukuu, detsember, gruodis, Aralık, Disember]
  lifelong: [Lifetime, Lifelong, Permanent, Indefinite, Unlimited, No expiry, Non-expiring, Illimitée, Unbefristet, Permanente, Indefinida, No caduca, Vitalício,
    Indeterminada, Illimitata, Onbeperkt, Bezterminowo, Bez omezení, Trajno, Nelimitat, Határidő nélkül, Pa afat, Süresiz, Seumur hidup, Không thời hạn]
  male: [M, Male, Masculin, Masculino, Männlich, Laki-laki, Lelaki, Nam]
  female: [F, Female, Féminin, Femenino, Feminino, Weiblich, Perempuan, Nữ]
  honorifics: [Mr, Mrs, Miss, Ms, Dr]
  headings: [Republic of, République, Republik, República, Government, Kingdom of, Department, Identity card, Driver License, Driving Licence, European Union]
  nationalities: [Albanian, Shqiptare, Argentina, Belg, Belge, Boliviana, Brasileira, Brasileiro, British Citizen, Bulgarian, Chilena, Colombiana, Deutsch,
    Ecuatoriana, Française, Hellenic, Italiana, Magyar, Mexicana, Nederlandse, Peruana, Polskie, Portuguesa, Română, Svensk, Uruguaya, Venezolano, Österreich]
  identity_card: [Identity card, ID card, National ID card, Identification card, Citizen card, Carte d'identité, Carte nationale d'identité, Personalausweis,
    Identitätskarte, Documento nacional de identidad, Cédula de identidad, Cédula de ciudadanía, Cartão de cidadão, Carteira de identidade, Carta d'identità,
    Carta di identità, Identiteitskaart, Dowód osobisty, Občanský průkaz, Občiansky preukaz, Osebna izkaznica, Osobna iskaznica, Lična karta, Carte de identitate,
    Személyazonosító igazolvány, Letërnjoftim, Identitetskort, Henkilökortti, Isikutunnistus, Personas apliecība, Asmens tapatybės kortelė, Kimlik kartı,
    Căn cước, Pambansang Pagkakakilanlan]
  residence_permit: [Residence permit, Residence card, Permanent resident, Titre de séjour, Carte de séjour, Aufenthaltstitel, Permiso de residencia,
    Título de residência, Permesso di soggiorno, Verblijfstitel, Karta pobytu, Povolení k pobytu, Uppehållstillstånd, Oleskelulupa, Elamisluba]
  ALB: [Shqipërisë, Albania]
  ARE: [United Arab Emirates]
  ARG: [Argentina]
  AUS: [Australia, New South Wales, Queensland]
  AUT: [Österreich, Republic of Austria]
  BEL: [Belgique, België, Belgium]
  BGR: [Bulgaria]
  BIH: [Bosna i Hercegovina, Bosnia and Herzegovina]
  BRA: [Brasil]
  CAN: [Canada]
  CHE: [Schweiz, Suisse, Swiss Confederation, Schweizerische Eidgenossenschaft]
  CHL: [Chile]
  COL: [República de Colombia]
  CZE: [Česká republika, Czech Republic]
  DEU: [Deutschland]
  DNK: [Danmark]
  ESP: [España]
  EST: [Eesti, Estonia]
  FIN: [Suomi, Finland]
  FRA: [République française]
  GBR: [United Kingdom]
  HRV: [Hrvatska, Croatia]
  HUN: [Magyarország, Hungary]
  IDN: [Indonesia]
  IND: [India, Indian Union]
  IRL: [Éire, Ireland]
  ISL: [Ísland]
  ITA: [Repubblica Italiana]
  KEN: [Kenya]
  LIE: [Liechtenstein]
  LTU: [Lietuvos, Lithuania]
  LUX: [Luxembourg]
  LVA: [Latvijas, Latvia]
  MCO: [Monaco]
  MEX: [Estados Unidos Mexicanos]
  MLT: [Malta]
  MNE: [Crna Gora, Montenegro]
  MYS: [Malaysia]
  NGA: [Nigeria]
  NLD: [Nederlanden]
  NOR: [Norge, Norway]
  NZL: [New Zealand]
  PER: [Perú]
  PHL: [Pilipinas, Philippines]
  POL: [Polska, Poland]
  PRT: [Portugal, República Portuguesa]
  ROU: [România, Roumanie]
  SRB: [Srbija, Serbia]
  SVK: [Slovenská, Slovak Republic]
  SVN: [Slovenija]
  SWE: [Sverige, Sweden]
  TUR: [Türkiye]
  UTO: [Utopia]
  VNM: [Việt Nam]
  ZAF: [South Africa]
