import{e as o,f as r}from"./chunk-OE44F2KR.js";import"./chunk-KVZD5OHN.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
